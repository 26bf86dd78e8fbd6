# bk-add/writer/rules/line_rules.c
# A message that is cut is masked on each side of the cut.
# test: t/system/bk-add/listen-rules.bats
# case: 1 KiB is masked on each side of a cut, and no part is omitted
# expect: the entries are
s/.ended = !is_cut/.ended = true/
