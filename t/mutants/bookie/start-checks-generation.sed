# bk-bookied/daemon/start_storage.c
# A start compares the files with the generation in the metadata store.
# test: t/system/bk-bookied/restored.bats
# case: a copy taken from a running bookie is refused after a clean stop
# expect: restore_is_refused' failed
s/\.generation = b->generation\.number/.generation = 0/
