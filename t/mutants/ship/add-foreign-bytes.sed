# bk-add/writer/append/read_back.c
# A stored entry confirms an entry in flight only if it has the same bytes.
# test: t/unit/add/takeover.c
# case: the entries of another writer confirm none of ours
# expect: other bytes are
s/return (c.differs || /return (/
