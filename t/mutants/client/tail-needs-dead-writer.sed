# lib/client/walk/log_walk_tail.c
# bk-read prints unconfirmed entries only if their writer is dead.
# test: t/system/bk-read/dead-writer.bats
# case: the entries of an encrypting writer are printed only after its death
# expect: "$output" = first
s/if (judge_writer(w) == WRITER_GONE) {/if (true) {/
