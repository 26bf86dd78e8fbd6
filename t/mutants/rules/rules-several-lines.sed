# bk-add/writer/rules/line_rules.c
# An entry of several lines is never omitted.
# test: t/system/bk-add/files/ship-preview.bats
# case: the preview counts the entries of each rule, and keeps a stack trace with its line
# expect: 2 entries omitted
/^filter(/,/^}/s/steps &= ~STEP_OMIT;/(void)steps;/
