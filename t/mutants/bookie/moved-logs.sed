# bk-bookied/cluster/identity/layout.c
# Moved directories must hold every entry log.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories must hold each file exactly once
# expect: a missing log is refused
s/if (is_log || !f.is_damaged)/if (!is_log \&\& !f.is_damaged)/
