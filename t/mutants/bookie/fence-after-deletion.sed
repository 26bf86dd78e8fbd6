# bk-bookied/store/store_change.c
# A deleted ledger stays fenced.
# test: t/unit/bookie/store/store.c
# case: a removed ledger loses its entries but keeps its fence
# expect: adds are still refused
/^store_remove(/,/^}/s/remove_ledger(s, l, l->fenced)/remove_ledger(s, l, false)/
