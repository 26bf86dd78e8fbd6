# bk-bookied/table/keys.c
# Every byte of the master key is compared.
# test: t/unit/bookie/files/master_keys.c
# case: every byte of a master key is compared
# expect: a key that differs in a byte or its length does not match
/^keys_match(/,/^}/s/bytes\.data + bytes\.len - 16/key->bytes + bytes.len - 16/
