# hub-sub/discard.c
# A script discards no messages that it cannot count.
# test: t/system/hub-relay/discard.bats
# case: a script discards no backlog without -y, and may repeat the stored values
# expect: run -75 sub -s x
s/return (EX_TEMPFAIL);/return (0);/
