# hub-relay/delivery/catchup.c
# An error in the index does not end the delivery of a backlog.
# test: t/unit/hub/requests/hub_pairs.c
# case: an unreadable part of the index hides no message
# expect: the delivery begins with the first message
/^on_hits(/,/^}/s/status == BK_ENOENTRY && !a->behind/status != BK_OK \&\& !a->behind/
