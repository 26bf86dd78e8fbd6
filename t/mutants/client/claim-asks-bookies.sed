# lib/client/ledger/writer/writer_park.c
# Every bookie must confirm the end of a parked ledger before a claim.
# test: t/unit/client/log/named_log_reuse.c
# case: a clock step or a missing copy starts a ledger
# expect: that ledger is not continued
s/!all_end_at(c, claim->ledger_id, m, &p->password, note.last_entry)/false/
