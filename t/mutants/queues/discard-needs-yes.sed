# hub-sub/discard.c
# A script discards no waiting messages without -y.
# test: t/system/hub-relay/discard.bats
# case: a script discards no backlog without -y, and may repeat the stored values
# expect: run -64 sub -qs x
s/if (!may_discard(o))/if (!may_discard(o) || !bk_can_confirm())/
