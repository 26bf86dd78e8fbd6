# bk-bookied/jobs/usage.c
# An entry log that is newer than the counted index files is kept.
# test: t/unit/bookie/files/file_loss.c
# case: a log that is flushed during a count is not taken for unused
# expect: the new log is left out
/^list_logs(/,/^}/s/&& list\[i\]\.number <= newest//
