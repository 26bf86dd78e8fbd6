# bk-add/bk-ship/files/resume_ledgers.c
# A search that has met an open last ledger is repeated after the recovery.
# test: t/unit/add/resume.c
# case: the search is repeated if the last ledger was open
# expect: the result is not used
s/r->valid = false;//
