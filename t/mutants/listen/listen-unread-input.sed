# bk-add/bk-listen/receiver.c
# A receiver that exits with unread input reports the loss.
# test: t/system/bk-add/listen-safety.bats
# case: a receiver that exits with unread input fails
# expect: the loss is not reported
s/if (!r->had_rest)/if (true)/
