# bk-bookied/offline/adddir.c
# --add-dir on a copy does not change the original's cookie.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: a copy is refused
s/layout_check_original(a->paths, &stored)/BK_OK/
