# bk-ledger/repair/check/replica_search.c
# A copy on an unlisted bookie is used only if its length matches.
# test: t/unit/client/repair/replicate.c
# case: an unlisted copy is not used if its length differs
# expect: the repair fails
s/record_comparison(verdict, own->length == m->length);/record_comparison(verdict, true);/
