# bk-bookied/store/store_change.c
# A deleted ledger that a copy recreates is fenced in the journal too.
# test: t/unit/bookie/store/discard_faults.c
# case: a recreated ledger is fenced after a crash
# expect: the old writer is refused
/^revive_fenced(/,/^}/s/JOURNAL_FENCE, l->id, (struct bk_bytes){0}/JOURNAL_REMOVE, l->id, (struct bk_bytes){(const uint8_t *)"", 1}/
