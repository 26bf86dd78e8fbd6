# bk-add/bk-journal/entry_rules.c
# No part of a cut line is omitted.
# test: t/unit/add/journal_entry_rules.c
# case: no part of a line is omitted
# expect: a last part is kept
s/if (cuts.before || cuts.after)/if (cuts.after)/
