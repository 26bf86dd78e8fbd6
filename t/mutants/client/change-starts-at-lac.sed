# lib/client/ledger/writer/writer_change.c
# A new fragment starts at the first unacknowledged entry.
# test: t/unit/client/ledger/writer_rules.c
# case: the copy on a bookie that is replaced does not count
# expect: the spare is listed for the pending entries
s/w->change.first = w->pipeline.head;/w->change.first = w->pipeline.next;/
s/ && w->change.first <= w->pipeline.head);/);/
