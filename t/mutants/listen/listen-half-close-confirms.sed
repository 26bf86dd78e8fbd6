# bk-add/bk-listen/senders.c
# A stop does not half-close a sender that waits for its confirmation.
# test: t/system/bk-add/listen-safety.bats
# case: input beyond the writer's window is not confirmed, even during a stop
# expect: the receiver has confirmed unstored input
s/poll(&closed, 1, 0) != 0)/false)/
