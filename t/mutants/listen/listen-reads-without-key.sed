# bk-add/bk-listen/receiver.c
# A receiver without the log's key leaves an inherited socket unread.
# test: t/system/bk-add/listen-saved.bats
# case: without the key of a sealed log, nothing is saved, and an inherited socket stays unread
# expect: the socket was read
s/if (r->f.o->params.keyring != NULL)/if (true)/
