# bk-add/writer/position/position.c
# Generations are pruned only if the next ledger has the same ones.
# test: t/unit/add/position.c
# case: a record is pruned only if the next ledger repeats it
# expect: the only records stay
s/p.generations\[i\].id != next.generations\[i\].id/false/
