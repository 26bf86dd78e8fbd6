# bk-bookied/cluster/identity/layout.c
# A journal is not split off while a data directory still has segments.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a journal without a cookie must be complete
# expect: an unread segment is refused
s/find_unread_journal(p) != NULL ||/false ||/
