# bk-bookied/jobs/compact.c
# Compaction does not replace a log that it could not copy.
# test: t/unit/bookie/store/store_rules.c
# case: a damaged entry is neither denied, replaced nor compacted away
# expect: the entry is still unreadable
/^finish(/,/^}/s/!c->sources\[i\]\.is_bad/true/
