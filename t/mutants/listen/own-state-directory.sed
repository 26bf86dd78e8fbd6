# lib/base/os/env_list.c
# A drop-in that adds a state directory does not hide the lines that were saved before.
# test: t/system/bk-add/listen-saved.bats
# case: saved lines are replayed after a drop-in has added a state directory
# expect: the log holds
s/strcmp(strrchr(dir, '\/') + 1, name) == 0/name == NULL/
