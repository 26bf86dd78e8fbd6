# bk-add/bk-ship/source/missing.c
# A shortened file is compared with the log before it is stored again.
# test: t/unit/add/histories.c
# case: the rules hold in the races that once broke them
# expect: histories races
s/c = next_suspect(scan, g);/c = NULL;/
