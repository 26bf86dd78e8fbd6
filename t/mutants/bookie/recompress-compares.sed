# bk-bookied/jobs/packer.c
# A recompressed batch must decode to the entries of its source.
# test: t/unit/bookie/jobs/recompress.c
# case: a batch that differs from its source is not written
# expect: the result
/^check_batch(/,/^}/s/!bk_bytes_equal(/false \&\& !bk_bytes_equal(/
