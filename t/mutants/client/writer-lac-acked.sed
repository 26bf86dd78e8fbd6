# lib/client/ledger/writer/writer.c
# An entry carries only an acknowledged entry as its LAC.
# test: t/unit/client/ledger/writer_rules.c
# case: readers learn no LAC beyond the acknowledged entries
# expect: only the first entry is confirmed
s/\.lac = bk_writer_lac(w)},/.lac = w->pipeline.next - 1},/
