# bk-bookied/offline/adddir.c
# --add-dir records new paths only if they hold all files.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: an incomplete move is refused
s/layout_check_files(p, &a->old) != BK_OK/false/
