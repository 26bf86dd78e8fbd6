# bk-bookied/jobs/verify.c
# A missing manifest is damage.
# test: t/unit/bookie/store/store_manifest.c
# case: an old journal record does not end a newer limbo
# expect: the flushed limbo survives that replay
/^check_unlisted(/,/^}/s/s->version >= SEGMENT_VERSION_LISTED/false/
