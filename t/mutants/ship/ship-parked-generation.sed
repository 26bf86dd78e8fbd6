# bk-add/writer/position/continue.c
# A parked ledger is continued only in the same generation.
# test: t/unit/add/position.c
# case: a parked ledger takes only the lines that follow its own
# expect: another generation needs
s/next->id == end->id && //
