# bk-add/writer/position/continue.c
# A continued ledger keeps the position of its first entry.
# test: t/unit/add/position.c
# case: a parked ledger takes only the lines that follow its own
# expect: the ledger keeps its start
s/g->offset = start.offset;//
