# hub-relay/shard/dispatch/retry.c
# A read error does not make a topic look empty.
# test: t/unit/hub/requests/hub_pairs.c
# case: an unreadable part of the index hides no message
# expect: the search for the oldest message fails
s/else if (status != BK_ENOENTRY)/else if (false)/
