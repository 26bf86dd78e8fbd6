# bk-bookied/store/store_flush.c
# A flush is complete only when the manifest lists its log.
# test: t/unit/bookie/store/store_manifest.c
# case: a full manifest disk releases its own ballast
# expect: the manifest's directory releases its ballast
/^store_flush_write(/,/^}/s/store_commit_log(s, &flushed->index, flushed->log_bytes) == -1/false/
