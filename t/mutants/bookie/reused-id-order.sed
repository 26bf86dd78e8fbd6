# bk-bookied/cluster/history/reused_ids.c
# A ledger that precedes the restored history node keeps its entries, whatever its time.
# test: t/unit/bookie/cluster/loss_rules.c
# case: entries under a reused id are discarded only with consent
# expect: a ledger from a fast clock is kept
s/v->created_zxid <= s->kept_zxid/false/
