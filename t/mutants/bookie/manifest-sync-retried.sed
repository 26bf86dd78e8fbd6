# bk-bookied/io/manifest.c
# A failed sync of the manifest is never retried.
# test: t/unit/bookie/journal/replay_rules.c
# case: the manifest never trusts a sync after one has failed
# expect: the next sync fails too
/^sync_file(/,/^}/s/m->has_failed || disk_sync/disk_sync/
