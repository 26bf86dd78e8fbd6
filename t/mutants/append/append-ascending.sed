# bk-bookied/bk-gate/rules/evidence.c
# A summary claims no order that earlier ledgers lack.
# test: t/system/bk-gate/rules.bats
# case: a ledger cannot claim that earlier ones are older than itself
# expect: the log shows
/^count_ascending(/,/^}/s/follows ? t\.ascending + 1 : 1/follows ? t.ascending + 1 : 99/
