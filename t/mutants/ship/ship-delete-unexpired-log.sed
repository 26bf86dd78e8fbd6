# bk-add/bk-ship/files/orphans.c
# A shipper deletes a log only once its lines have expired.
# test: t/system/bk-add/files/add-lifecycle.bats
# case: only the expired logs that the pattern created for deleted files are removed
# expect: has_logs a.{appended,foreign,recent,
s/ || !is_empty(b) ||/ ||/
