# lib/client/ledger/writer/writer.c
# The length of a closed ledger counts only acknowledged entries.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer that gives up closes at its last acknowledged entry
# expect: the length is that of the first entry
s/return (w->pipeline.acked_payload +/return (w->length +/
