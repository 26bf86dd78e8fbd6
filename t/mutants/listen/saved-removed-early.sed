# bk-add/bk-listen/replay.c
# A file is removed only when all its lines are stored.
# test: t/system/bk-add/listen-saved.bats
# case: the file stays until its last line is stored
# expect: the file was removed too early
s/if (p->stored < f->count)/if (false)/
