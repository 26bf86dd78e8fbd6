# lib/meta/lmdb/lmdb_batch.c
# A write fails if a node that its check has read has changed.
# test: t/unit/meta/meta_gate.c
# case: a write needs its premises
# expect: it has changed
s/if (!holds) {/if (!holds \&\& false) {/
