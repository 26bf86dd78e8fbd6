# bk-bookied/store/store_change.c
# A deleted ledger that a copy recreates is fenced in the journal too.
# test: t/unit/bookie/store/discard_faults.c
# case: a deleted ledger stays fenced if a record of its copy is refused
# expect: an add is refused
/^revive_fenced(/,/^}/s/JOURNAL_FENCE, l->id, (struct bk_bytes){0}/JOURNAL_REMOVE, l->id, (struct bk_bytes){(const uint8_t *)"", 1}/
