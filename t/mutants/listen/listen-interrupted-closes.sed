# bk-add/bk-listen/senders.c
# A connection whose input was interrupted is reset.
# test: t/system/bk-add/listen-safety.bats
# case: a stop resets a connection whose last line is incomplete
# expect: an orderly close has confirmed unstored input
s/set_reset_on_close(c->fd, !c->is_complete)/set_reset_on_close(c->fd, false)/
