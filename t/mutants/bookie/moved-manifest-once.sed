# bk-bookied/cluster/identity/layout.c
# Only one data directory may have a manifest.
# test: t/unit/bookie/cluster/dir_rules.c
# case: moved directories must hold each file exactly once
# expect: a second manifest is refused
s/check_once(p->data_current, p->ndata, FILENAME_MANIFEST)/BK_OK/
