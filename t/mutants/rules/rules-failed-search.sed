# bk-add/writer/rules/expressions.c
# A line in which a search fails is masked completely.
# test: t/system/bk-add/files/ship-preview.bats
# case: a failing expression masks the whole line, and no diagnostic quotes an expression
# expect: unexpected preview
s/match = line;/break;/
