# bk-add/bk-listen/senders.c
# A connection is reset if the receiver ends before its entries are stored.
# test: t/system/bk-add/listen-safety.bats
# case: a connection with an unstored line stays open, and a kill resets it
# expect: an orderly close has confirmed unstored input
/^\tset_reset_on_close(fd, true);/d
