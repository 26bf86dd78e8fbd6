# bk-bookied/bk-gate/rules/chains.c
# A truncation keeps the log's last ledger.
# test: t/system/bk-gate/managing.bats
# case: a truncation keeps the last ledger and the listed pages, and cannot be undone
# expect: expected EACCESS
s/asked->first < c->count/true/
