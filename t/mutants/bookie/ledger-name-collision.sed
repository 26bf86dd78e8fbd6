# bk-bookied/server/ledger_name.c
# A cached log name applies only to its own ledger.
# test: t/unit/bookie/server/ledger_name.c
# case: ledgers that share a cache slot keep their own names
# expect: the colliding ledger has its own name
/^ledger_name(/,/^}/s/s->ledger_id != ledger_id/false/
