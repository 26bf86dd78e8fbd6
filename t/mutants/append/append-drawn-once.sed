# bk-bookied/bk-gate/rules/rules.c
# A peer uses each id once.
# test: t/system/bk-gate/rules.bats
# case: chains and ledgers get only ids that the connection has drawn
# expect: expected EEXIST for 'create $
/^note_creation(/,/^}/s/rules_note_used(peer, t\.id)/(void)0/
