# hub-relay/region/repl_retention.c
# Messages for another region are given up only beyond --peer-keep-size.
# test: t/unit/hub/regions/hub_feed.c
# case: the log retained for a remote region is limited by size
# expect: nothing is dropped within the size limit
s/ledgers \* size > rs->keep_bytes/true/
