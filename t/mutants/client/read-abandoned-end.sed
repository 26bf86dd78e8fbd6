# bk-read/select/tail.c
# bk-read fails if it omits entries of a dead writer that are in doubt.
# test: t/system/bk-read/dead-writer.bats
# case: an unreachable bookie fails only a read that could select the entries in doubt
# expect: expected exit code 75
s/if (s->last_end == BK_END_ABANDONED && s->run->status == EX_OK)/if (false)/
