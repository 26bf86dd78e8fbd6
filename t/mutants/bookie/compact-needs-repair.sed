# bk-bookied/jobs/compact.c
# Compaction leaves out a damaged extent only if it was repaired.
# test: t/unit/bookie/store/store_rules.c
# case: a damaged entry is neither denied, replaced nor compacted away
# expect: the entry is still unreadable
/^skip_if_repaired(/,/^}/s/!lookup_is_repaired(c->config\.set, c->config\.logs, r)/false/
/^is_still_needed(/,/^}/s/find_newer(c, damaged) != 1/true/
