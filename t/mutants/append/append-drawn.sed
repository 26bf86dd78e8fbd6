# bk-bookied/bk-gate/rules/ids.c
# A peer uses only the ids that it has drawn.
# test: t/system/bk-gate/rules.bats
# case: chains and ledgers get only ids that the connection has drawn
# expect: expected EEXIST for 'create 999
/^rules_was_drawn(/,/^}/s/< peer->ndrawn/<= peer->ndrawn/
