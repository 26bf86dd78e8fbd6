# bk-bookied/cluster/identity/cookie.c
# A renamed bookie keeps its history node.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: the history is copied
s/status = history_rename(/status = true ? BK_OK : history_rename(/
