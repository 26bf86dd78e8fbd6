# bk-bookied/store/maintenance/store_compact_choice.c
# An old entry log that is too large to merge does not block the compaction of others.
# test: t/unit/bookie/jobs/compact_choice.c
# case: an oversized old entry log does not block compaction
# expect: the next logs are merged
s/gain == 0 && c->nold <= 1; i++/gain == 0 \&\& c->nold == 0; i++/
