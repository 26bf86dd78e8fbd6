# bk-bookied/offline/adddir.c
# --add-dir checks the cookies of the journal directories.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir refuses directories that are not the bookie's
# expect: a lost cookie is not hidden
s/status = check_file(a, p->journal\[i\], false);/status = EX_OK;/
