# bk-bookied/cluster/identity/layout.c
# A journal may lack its cookie only after a move.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: a lost cookie is not hidden
s/ || !has_moved(p) ||/ ||/
