# bk-bookied/store/store_manifest.c
# Files of an older generation are refused.
# test: t/unit/bookie/store/store_rules.c
# case: files that are older than the metadata store says are refused
# expect: an older generation is refused
/^store_manifest_open(/,/^}/s/status == BK_OK && s->generation < c->generation/false/
