# bk-add/bk-listen/replay.c
# A saved line that its ledger has is not stored again.
# test: t/system/bk-add/listen-saved.bats
# case: a line that was in flight is not repeated if its ledger has it
# expect: the log holds: sent sent
s/if (!c.is_equal)/if (true)/
