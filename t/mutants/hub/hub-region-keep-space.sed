# hub-relay/region/repl_retention.c
# By default, a backlog is kept while the bookies have space.
# test: t/unit/hub/regions/hub_feed.c
# case: messages are retained for a remote region for a limited time
# expect: free space keeps the backlog
s/return (!rs->is_keep_default || rs->is_short_of_space);/return (true);/
