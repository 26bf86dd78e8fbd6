# bk-bookied/cluster/identity/layout.c
# A journal without a cookie must match the manifest.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a journal without a cookie must be complete
# expect: an unfinished copy is refused
s/return (has_one && has_all);/return (has_one);/
