# bk-add/bk-listen/saved_file.c
# The saved lines are synced before bk-listen exits.
# test: t/system/bk-add/listen-saved.bats
# case: the saved file and its name are synced
# expect: the file is not synced
s/fsync(f->fd) == -1/false/
