# lib/client/name/writer/named_log_fenced.c
# A writer does not continue if the recovery has dropped acknowledged entries.
# test: t/unit/client/log/lock_rules.c
# case: a writer does not continue after a loss
# expect: the writer reports the wrong end
s/w->previous.last_entry < bk_writer_lac(w->writer) ||/false ||/
