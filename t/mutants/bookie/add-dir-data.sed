# bk-bookied/offline/adddir.c
# --add-dir checks the cookies of all data directories.
# test: t/unit/bookie/cluster/dir_rules.c
# case: --add-dir checks every data directory
# expect: an unmounted disk is refused
s/status = check_file(a, p->data\[i\], false);/status = EX_OK;/
