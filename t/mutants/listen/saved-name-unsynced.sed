# bk-add/bk-listen/saved_file.c
# The directory of the saved lines is synced.
# test: t/system/bk-add/listen-saved.bats
# case: the saved file and its name are synced
# expect: the name is not synced
s/bk_dir_sync_parent(f->path) == -1/false/
