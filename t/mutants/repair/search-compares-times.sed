# bk-ledger/repair/check/replica_search.c
# A copy on an unlisted bookie is used only if its times match.
# test: t/unit/client/repair/replicate.c
# case: an unlisted copy is not used if its times differ
# expect: the repair fails
s/record_comparison(verdict, matches);/record_comparison(verdict, true);/
