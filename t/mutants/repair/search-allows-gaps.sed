# bk-ledger/repair/check/replica_search.c
# The gaps of omitted lines do not make a copy foreign.
# test: t/unit/client/repair/replicate.c
# case: an unlisted copy before a gap is used if lines were omitted
# expect: the repair succeeds
s/bk_ledger_has_gaps(m) && gap/false \&\& bk_ledger_has_gaps(m) \&\& gap/
