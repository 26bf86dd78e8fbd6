# bk-add/writer/append/appender.c
# A writer that gives up with unstored entries fails.
# test: t/unit/add/appender.c
# case: a writer that gives up reports its unstored entries
# expect: the input learns
s/bk_ingest_failed(a->feed, a->status);//
