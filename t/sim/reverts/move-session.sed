# bk-ledger/repair/ledger_move.c growth
# A move lists its new bookie although the session that held the lock has expired.
# expect: which lacks entries
s/bk_meta_session(v->c->tree->meta) != v->session/false/
