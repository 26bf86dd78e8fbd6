# hub-relay/region/repl_state.c
# A region is told of a discarded backlog, even after a restart.
# test: t/system/hub-relay/regions/backlog-expiry.bats
# case: a subscriber that was away is told of a discarded backlog, despite restarts
# expect: await_text
s/(ledger \& DISCARDED) != 0/false/
