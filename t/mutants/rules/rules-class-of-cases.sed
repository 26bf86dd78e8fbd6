# lib/format/split/regex.c
# A rule such as [Pp][Ii][Nn] examines a line that has its last letter in either case.
# test: t/system/bk-add/files/ship-preview.bats
# case: a class of one letter's two cases matches both
# expect: unexpected preview
s/ || strchr(pattern, '\[') != nullptr;/;/
