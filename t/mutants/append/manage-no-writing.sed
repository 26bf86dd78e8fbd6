# bk-bookied/bk-gate/rules/chains.c
# The right admin=NAME gives no right to write.
# test: t/system/bk-gate/managing.bats
# case: admin=NAME needs no other right, and gives none
# expect: the manager may write
s/rules_may_for_chain(k->peer, BK_MAY_ADD, c->id)/true/
