# bk-add/bk-listen/saved_file.c
# The saved lines of an encrypted log are encrypted.
# test: t/system/bk-add/listen-saved.bats
# case: the file of a sealed log is encrypted, and waits for its key
# expect: the file is not encrypted
s/.is_sealed = owner->o->params.keyring != NULL/.is_sealed = false/
