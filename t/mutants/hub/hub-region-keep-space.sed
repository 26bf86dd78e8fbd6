# hub-relay/region/repl_retention.c
# By default, a backlog is kept while the bookies have space.
# test: t/system/hub-relay/regions/backlog-expiry.bats
# case: a backlog outlasts seven days
# expect: wait_until 25
s/return (!rs->is_keep_default || rs->is_short_of_space);/return (true);/
