# bk-add/listen/message.c
# A message that is cut is masked on each side of the cut.
# test: t/system/bk-add/listen-rules.bats
# case: 1 KiB is masked on each side of a cut, and no part is omitted
# expect: the entries are
s/cut.ended = !is_cut;/cut.ended = true;/
