# bk-add/bk-listen/senders.c
# A connection closes only once its entries are stored.
# test: t/system/bk-add/listen-safety.bats
# case: a connection with an unstored line stays open, and a kill resets it
# expect: the receiver has confirmed unstored input
s/c != NULL && c->due <= stored;/c != NULL;/
