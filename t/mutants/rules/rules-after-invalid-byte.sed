# lib/format/split/regex.c
# A mask of characters also finds the matches that follow an invalid byte.
# test: t/system/bk-add/files/ship-preview.bats
# case: every match of characters is masked, before and after invalid bytes
# expect: unexpected preview
s/if (bk_regex_subject_is_utf8(s))/if (true)/
