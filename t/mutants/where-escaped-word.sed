# bk-read/fields/required_words.c
# The index is not asked for a word that may follow an escape which it does not know.
# test: t/system/bk-read/read-where.bats
# case: an index never changes the result of --where
# expect: bword
s/p == value.data || !bk_json_has_hex_escape(p\[-1\])/true/
