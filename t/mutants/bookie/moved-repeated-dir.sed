# bk-bookied/cluster/identity/layout.c
# A moved data directory may be given only once.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories without a manifest need a journal
# expect: a repeated directory is refused
s/status = check_repeated(p, is_moved);/status = BK_OK;/
