# bk-ledger/status/shipper_check.c
# With a gate, status suggests no command that a record contains.
# test: t/system/bk-ledger/forged-records.bats
# case: status suggests no host, directory or operand from a waiting shipper's record
# expect: kill 4711 kill 4712
s/if (has_only_trusted_writers(v->runtime))/if (has_only_trusted_writers(v->runtime) || true)/
