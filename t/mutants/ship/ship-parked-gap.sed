# bk-add/writer/position/continue.c
# A parked ledger is continued only at the offset where it ends.
# test: t/unit/add/position.c
# case: a parked ledger takes only the lines that follow its own
# expect: a gap needs
s/next->offset == end->offset/next->offset >= end->offset/
