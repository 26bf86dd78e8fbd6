# bk-ledger/repair/check/replica_search.c
# Only a ledger with omitted lines may have gaps in its lengths.
# test: t/unit/client/repair/replicate.c
# case: an unlisted copy before a gap is otherwise foreign
# expect: the repair fails
s/bk_ledger_has_gaps(m) && gap/m != NULL \&\& gap/
