# hub-relay/region/repl_retention.c
# Messages for another region are given up only after --peer-keep.
# test: t/unit/hub/regions/hub_feed.c
# case: messages are retained for a remote region for a limited time
# expect: nothing is dropped within the time limit
s/least_ms <= rs->keep_ms/least_ms < 0/
