# bk-bookied/bk-gate/rules/growth.c
# A transaction frees the data of a node only once.
# test: t/system/bk-gate/growth.bats
# case: a transaction gets nothing back twice for one node
# expect: expected ESTORE
s/strcmp(ops\[k\].path, ops\[i\].path) == 0/false/
