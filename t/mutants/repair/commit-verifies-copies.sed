# bk-ledger/repair/copy/copy_commit.c
# A repair lists a new bookie only after it has verified the copies there.
# test: t/unit/client/repair/replicate.c
# case: a repair with 2 spare(s) lists no incomplete copy
# expect: that copy is never listed
s/if ((status = verify(k)) != BK_OK)/if (false)/
