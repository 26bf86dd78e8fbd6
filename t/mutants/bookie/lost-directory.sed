# bk-bookied/store/store_manifest.c
# A directory without a cookie counts as a loss.
# test: t/unit/bookie/store/store_rules.c
# case: files that are older than the metadata store says are refused
# expect: a lost directory is refused
/^store_manifest_open(/,/^}/s/c->lost_dir != NULL &&/false \&\&/
