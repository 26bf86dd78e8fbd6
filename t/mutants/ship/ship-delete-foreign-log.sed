# bk-add/bk-ship/files/orphans.c
# A shipper deletes only a log that its pattern has created and written.
# test: t/system/bk-add/files/add-lifecycle.bats
# case: only the expired logs that the pattern created for deleted files are removed
# expect: has_logs a.{appended,foreign,recent,
s/if (!v->origin.is_created ||/if (/
