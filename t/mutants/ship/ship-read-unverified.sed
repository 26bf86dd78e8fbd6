# bk-add/bk-ship/follow/follow_read.c
# Bytes are used only if the file still has the content that was seen.
# test: t/unit/add/file_reader.c
# case: the bytes of a file that was rewritten are not used
# expect: the new bytes do not
s/if (n <= 0 || !source_verify(&f->source, g))/if (n <= 0)/
