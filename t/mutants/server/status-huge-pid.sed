# bk-ledger/status/shipper_check.c
# Status suggests no process id that kill could take for -1.
# test: t/system/bk-ledger/forged-records.bats
# case: status suggests no host, directory or operand from a waiting shipper's record
# expect: kill 4711 kill 4712
s/pid > PID_MAX || //
