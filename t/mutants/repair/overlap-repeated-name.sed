# lib/connect/overlap.c
# Two operands with the same name are not handled at once.
# test: t/system/bk-ledger/many-logs.bats
# case: results keep the order of the operands
# expect: long
s/strcmp(t->operand.text, next->text) == 0/false/
