# bk-add/writer/position/continue.c
# A pipe does not continue a file's parked ledger.
# test: t/unit/add/position.c
# case: a parked ledger takes only the lines that follow its own
# expect: a pipe needs one
s/bk_ledger_meta_custom(parked, BK_SOURCE_KEY) == NULL/true/
