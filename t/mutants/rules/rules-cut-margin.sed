# bk-add/writer/rules/expressions.c
# The start of a line is masked after a cut.
# test: t/system/bk-add/files/ship-preview.bats
# case: an oversized line is never omitted, and is masked on each side of the cut
# expect: 2048
s/if (is_cut_before)/if (is_cut_before \&\& false)/
