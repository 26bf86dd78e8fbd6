# lib/meta/lmdb/lmdb_batch.c
# A failed transaction of the embedded store changes nothing.
# test: t/unit/meta/meta_suite.c
# case: embedded: a multi is atomic
# expect: the earlier set was undone
/^apply_multi(/,/^}/s/bk_buf_len(&tx->touched) > before/false/
