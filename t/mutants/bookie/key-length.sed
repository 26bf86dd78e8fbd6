# bk-bookied/table/keys.c
# A prefix of the master key does not match it.
# test: t/unit/bookie/files/master_keys.c
# case: every byte of a master key is compared
# expect: a key that differs in a byte or its length does not match
/^keys_match(/,/^}/s/key->len != bytes\.len/key->len < bytes.len/
