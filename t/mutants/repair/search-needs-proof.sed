# bk-ledger/repair/check/replica_search.c
# A copy on an unlisted bookie is not used without evidence.
# test: t/unit/client/repair/replicate.c
# case: an unlisted copy is not used if nothing identifies it
# expect: nothing is copied
s/enum copy_verdict verdict = COPY_UNPROVEN;/enum copy_verdict verdict = COPY_ACCEPTED;/
