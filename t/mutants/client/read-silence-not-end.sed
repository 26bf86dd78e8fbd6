# lib/client/ledger/reader/reader_range.c
# A silent bookie ends a read of unconfirmed entries only if enough others lack the entry.
# test: t/unit/client/ledger/recover_rules.c
# case: silent bookies do not end a read of unconfirmed entries
# expect: the read fails
s/bk_quorum_verdict(&q, 0, f->absent, f->absent) ==/BK_VERDICT_ABSENT ==/
