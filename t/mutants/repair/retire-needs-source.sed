# bk-ledger/bookies/retire_check.c
# A bookie is not retired while no running bookie has one of its entries.
# test: t/system/bk-ledger/repair/retire.bats
# case: a retirement is refused if the only copy of an entry is on a stopped bookie
# expect: no running bookie stores
s/if (scan->no_source >= 0)/if (false)/
