# bk-bookied/offline/adddir.c
# --add-dir changes no directory until the metadata store has the cookie.
# test: t/unit/bookie/cluster/dir_rules.c
# case: an interrupted --add-dir can be run again
# expect: the old directories still serve
s/status = offline_meta_set_cookie(m, a->old.bookie_id, text);/(void)write_files(a, text); &/
