# bk-add/bk-listen/http.c
# A request is not confirmed while the writer has taken only a part of its body.
# test: t/system/bk-add/listen-safety.bats
# case: input beyond the writer's window is not confirmed, even during a stop
# expect: the receiver has confirmed unstored input
s/\.due = UINT64_MAX/.due = 0/
