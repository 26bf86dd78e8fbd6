# bk-add/bk-listen/http.c
# Status 200 waits for the last entry of the body.
# test: t/system/bk-add/listen-safety.bats
# case: a confirmed body survives a kill
# expect: the receiver has confirmed unstored input
s/h->current->due = taken;/h->current->due = taken > h->stored + 1 ? taken - 1 : taken;/
