# bk-add/bk-ship/files/resume_impl.h
# A position is stale once its ledger has gained lines.
# test: t/unit/add/resume.c
# case: a position is stale once another run has stored more lines
# expect: another offset is
s/p->generations\[p->current\].offset == r->base_offset/true/
