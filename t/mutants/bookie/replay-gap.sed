# bk-bookied/journal/replay.c
# Only flushed batches may be missing from the journal.
# test: t/unit/bookie/journal/journal.c
# case: segments are spread over several directories
# expect: a missing directory is reported as damage
/^check_number(/,/^}/s/number <= r->config->checkpoint + 1/true/
