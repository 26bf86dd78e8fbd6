# bk-bookied/store/store_replay.c
# A flushed journal record does not end a new limbo.
# test: t/unit/bookie/store/store_manifest.c
# case: an old journal record does not end a newer limbo
# expect: the flushed limbo survives that replay
/^store_replay_record(/,/^}/s/if (record->is_flushed)/if (false)/
