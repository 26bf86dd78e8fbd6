# bk-ledger/cluster/dump_input.c
# A last line that may have been cut off is not loaded.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: AAAA
s/if (!ended && /if (false \&\& /
