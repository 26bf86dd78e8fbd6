# bk-add/bk-ship/source/candidates.c
# A scan is repeated if its directory has changed meanwhile.
# test: t/unit/add/file_reader.c
# case: a scan is outdated if its directory has changed
# expect: the change is noticed
s/if (!directory_is_current(s->watcher.directories\[i\]))/if (false)/
