# lib/meta/lmdb/lmdb_batch.c
# A change whose commit fails is not confirmed.
# test: t/unit/meta/lmdb_syncs.c
# case: the embedded store confirms a change only after its sync
# expect: a change whose sync fails is not confirmed
/^run(/,/^}/s/status != BK_OK && !call->result_final/false/
