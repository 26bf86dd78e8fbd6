# bk-bookied/journal/spares.c
# A segment is recycled only after the manifest has dropped it.
# test: t/unit/bookie/store/store_manifest.c
# case: accepted damage survives a crash (segment 1 of 3 cut to 0 bytes)
# expect: it stays accepted after a crash
/^dispose_released(/,/^}/s/unlist_segment(p, s) == -1/false/
