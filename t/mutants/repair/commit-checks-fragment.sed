# bk-ledger/repair/copy/copy_commit.c
# A repair does not overwrite a fragment that has changed since the copy.
# test: t/unit/client/repair/repair_rules.c
# case: a commit does not undo another change of its fragment
# expect: the other change is kept
s/!agrees(k, m, k->before))/false)/
