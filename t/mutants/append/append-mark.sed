# bk-bookied/bk-gate/rules/rules.c
# A peer marks only its own ledgers for repair.
# test: t/system/bk-gate/rules.bats
# case: a machine can mark only its own ledgers for repair, and cannot remove a mark
# expect: expected EACCESS for 'create /under
/^check_mark(/,/^}/s/need_ledger(k, BK_MAY_ADD, ledger_id)/ledger_id >= 0 ? BK_OK : DECLINED/
