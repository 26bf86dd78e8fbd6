# bk-ledger/repair/check/replica_check_read.c
# A corrupt copy does not count as intact.
# test: t/unit/client/repair/replicate.c
# case: only a deep repair finds a corrupt entry in mid-ledger
# expect: the bookie that keeps the corrupt replica is replaced
s/^\tcase BK_EDIGEST:/\tcase BK_EDIGEST: break;/
