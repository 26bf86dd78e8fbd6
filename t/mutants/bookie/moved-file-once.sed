# bk-bookied/cluster/identity/layout.c
# No listed file may be in two moved directories.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories must hold each file exactly once
# expect: a second log is refused
s/return (BK_EEXIST);/continue;/
