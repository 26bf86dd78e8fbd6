# lib/daemon/old_keys.c
# A connection with a new key does not hide an open one with a shared key.
# test: t/system/bk-ledger/old-keys.bats
# case: an open connection to a hub stays recorded although the host has used a new key since
# expect: has_records open
s/h->nopen += is_old(peer)/h->nopen = is_old(peer) ? 1 : 0/
