# bk-add/writer/position/position.c
# A record is pruned only if the next ledger has it.
# test: t/unit/add/position.c
# case: a record is pruned only if the next ledger repeats it
# expect: the only records stay
s/table_find(&next, row->key) != NULL/true/
