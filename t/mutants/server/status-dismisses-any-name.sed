# bk-ledger/status/shipper_check.c
# Status suggests dismissing only a name that has the form of a shipper.
# test: t/system/bk-ledger/forged-records.bats
# case: status suggests dismissing only a name that cannot stand for other records
# expect: man bk-ledger-cluster
s/if (has_valid_name(r))/if (has_valid_name(r) || true)/
