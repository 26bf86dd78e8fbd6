# bk-bookied/store/store_read.c
# A ledger in limbo does not report an entry before its last one as absent.
# test: t/unit/bookie/store/store_manifest.c
# case: accepted damage survives a crash (segment 1 of 3 cut to 0 bytes)
# expect: entry 0 is in limbo
/^lookup_status(/,/^}/s/store_in_limbo(s, l->id, l) ?/false ?/
