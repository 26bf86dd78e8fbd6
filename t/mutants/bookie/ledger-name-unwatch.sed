# bk-bookied/server/ledger_name.c
# A stopping bookie removes its watches on ledgers before it frees their cache.
# test: t/unit/bookie/server/ledger_name.c
# case: a freed cache leaves no watch behind
# expect: the watch is removed
/unwatch(&n->slots\[i\]);/d
