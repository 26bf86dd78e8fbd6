# bk-ledger/cluster/load.c
# The ids of a loaded dump are not issued again.
# test: t/system/bk-ledger/guards.bats
# case: load gives no two logs the same id
# expect: an id was issued again
s/id_counter_advance(s, l[-.>a-z]*)/EX_OK/
