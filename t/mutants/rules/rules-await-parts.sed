# lib/format/split/splitter_records.c
# A container's unfinished line is withheld.
# test: t/system/bk-add/files/ship-preview.bats
# case: the parts of a container's line are one line, and its envelopes stay valid
# expect: unexpected preview
s/awaits_parts = true/awaits_parts = false/
