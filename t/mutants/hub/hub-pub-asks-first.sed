# hub-pub/publish.c
# hub-pub reads no pipe whose messages the topic would refuse.
# test: t/system/hub-pub/refusals.bats
# case: hub-pub leaves a pipe unread if the topic would refuse it
# expect: cmp: EOF on rest
s/asks_first ? may_read : NULL/asks_first \&\& false ? may_read : NULL/
