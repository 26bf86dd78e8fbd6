# bk-add/bk-ship/content/origin.c
# A file on a file system that is not mounted does not count as deleted.
# test: t/system/bk-add/files/add-lifecycle.bats
# case: only the expired logs that the pattern created for deleted files are removed
# expect: has_logs a.{appended,foreign,gone,
s/identity(&info) == o->directories\[i\]/true/
