# bk-bookied/cluster/history/reused_ids.c
# A load is recognized by its transaction, and not by its time.
# test: t/unit/bookie/cluster/loss_rules.c
# case: a load is recognized although the store's clock was behind
# expect: a loaded ledger is not refused
s/stat\.modified_zxid > s->kept_zxid/stat.modified_ms > s->lost.latest_ms/
