# bk-bookied/bk-gate/rules/ids.c
# A peer cannot move the id counter.
# test: t/system/bk-gate/rules.bats
# case: a machine cannot move the id counter
# expect: expected EACCESS for 'create /idgen-long
/^rules_write_ids(/,/^}/s/t\.id == k->peer->next_range/true/
