# bk-bookied/bk-gate/rules/ledgers.c
# A new ledger has the name of its chain.
# test: t/system/bk-gate/rules.bats
# case: a new ledger is empty, and has the name of its own chain
# expect: expected EACCESS for 'create
/^check_creation(/,/^}/s/bk_ledger_log_name(&w->asked)/bk_text_bytes(rules_known_log(k->peer, chain_id))/
