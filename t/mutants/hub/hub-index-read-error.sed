# hub-relay/index/index_walk.c
# An unreadable part of the index does not count as freed.
# test: t/unit/hub/requests/hub_pairs.c
# case: an unreadable part of the index hides no message
# expect: the search for the oldest message fails
s/else if (status != BK_OK && status != BK_ENOENTRY)/else if (false)/
