# lib/client/name/writer/named_log_next.c
# A rollover does not continue after entries with an unknown outcome.
# test: t/unit/client/log/lock_rules.c
# case: a rollover does not skip an entry that has timed out
# expect: the writer fails, and creates no further ledger
s/} else if (bk_writer_lac(w->writer) != bk_writer_pushed(w->writer)) {/} else if (false) {/
