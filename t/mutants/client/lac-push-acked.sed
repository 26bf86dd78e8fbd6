# lib/client/ledger/writer/writer_lac.c
# An explicit LAC names only an acknowledged entry.
# test: t/unit/client/ledger/writer_rules.c
# case: readers learn no LAC beyond the acknowledged entries
# expect: only the first entry is confirmed
s/bk_lac_encode(&w->digester, w->ledger_id, w->lac_sent, packet)/bk_lac_encode(\&w->digester, w->ledger_id, w->pipeline.next - 1, packet)/
