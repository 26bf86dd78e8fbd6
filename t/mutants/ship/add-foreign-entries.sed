# bk-add/writer/append/read_back.c
# A ledger with more entries than were sent confirms none.
# test: t/unit/add/takeover.c
# case: the entries of another writer confirm none of ours
# expect: further entries are
s/return (BK_EEXIST);/*last_entry = bk_pending_at(pending, sent - 1)->id;/
