# bk-add/bk-listen/http.c
# Status 200 waits until the entries are stored, even if the writer has taken them.
# test: t/system/bk-add/listen-safety.bats
# case: a confirmed body survives a kill
# expect: the receiver has confirmed unstored input
s/p->due <= h->stored/p->due != UINT64_MAX/
