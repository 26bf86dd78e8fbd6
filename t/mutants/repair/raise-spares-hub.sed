# bk-ledger/repair/copy/ledger_repair_await.c
# A ledger of a shard's current term is not recovered for more copies.
# test: t/system/bk-ledger/repair/copies.bats
# case: an open ledger of a shard is recovered only if another term has created it
# expect: expected exit code 75
s/(len != term->len ||/(true ||/
