# bk-read/select/walk.c
# bk-read fails if a dead writer's last entries are hidden.
# test: t/system/bk-read/read-position.bats
# case: the unconfirmed end of a crashed writer is reported and not printed
# expect: expected exit code 75
s/if (is_abandoned && s->run->status == EX_OK)/if (false)/
