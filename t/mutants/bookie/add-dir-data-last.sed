# bk-bookied/offline/adddir.c
# --add-dir writes the cookies of the data directories last.
# test: t/unit/bookie/cluster/dir_rules.c
# case: an interrupted --add-dir can be run again
# expect: another run completes the change
s/int status = write_file(a->dir, text);/(void)write_file(p->data[0], text); &/
