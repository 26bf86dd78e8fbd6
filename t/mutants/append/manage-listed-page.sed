# bk-bookied/bk-gate/rules/chains.c
# A manager deletes no page that lists a ledger.
# test: t/system/bk-gate/managing.bats
# case: a truncation keeps the last ledger and the listed pages, and cannot be undone
# expect: expected EACCESS
s/(uint64_t)page >= at.chain.first \/ BK_CHAIN_PAGE/page < 0/
