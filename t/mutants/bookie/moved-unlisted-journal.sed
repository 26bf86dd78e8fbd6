# bk-bookied/cluster/identity/layout.c
# Moved data without a manifest needs a journal.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories without a manifest need a journal
# expect: a missing journal is refused
s/has_data ? BK_EDAMAGE : BK_OK/BK_OK/
