# bk-bookied/jobs/usage.c
# An entry log that holds live entries is kept.
# test: t/unit/bookie/jobs/recompress.c
# case: a slow recompression gives way to the merge of index files
# expect: so is the new one
/^count_extent(/,/^}/s/log->extents++;//
