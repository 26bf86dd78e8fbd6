# lib/format/split/splitter_records.c
# The rules examine all of an envelope that has more than its text, stream and time.
# test: t/system/bk-add/files/ship-preview.bats
# case: an envelope's other strings are masked, and so is the text that follows it
# expect: unexpected preview
s/ && !e->has_extras//
