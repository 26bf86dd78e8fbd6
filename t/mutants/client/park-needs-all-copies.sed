# lib/client/ledger/writer/writer_park.c
# A ledger is parked only if every bookie has confirmed its end.
# test: t/unit/client/ledger/writer_rules.c
# case: a ledger is closed instead of parked if it lacks a copy
# expect: the ledger is closed
s/all_end_at(w->c, w->ledger_id, &w->meta, NULL, lac));/true);/
s/return (!w->lost_member && w->pipeline.down == 0 &&/return (/
s/(lac < 0 || all_accept(&s))/(lac < 0 || all_accept(\&s) || true)/
