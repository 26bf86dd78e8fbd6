# bk-bookied/cluster/identity/cookie.c
# The copy of a local cluster may not link to the original's directory.
# test: t/unit/bookie/cluster/dir_rules.c
# case: directories of different bookies or clusters are not mixed
# expect: the linked directory is refused
s/status = layout_check_unshared(p, &f.cookie);/status = BK_OK;/
