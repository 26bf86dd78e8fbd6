# lib/daemon/old_keys.c
# A host that has used a shared key stays recorded after its connection has ended.
# test: t/system/bk-ledger/old-keys.bats
# case: a host stays recorded after its connection and a restart, until it uses another key
# expect: has_records latest
s/h->latest = is_old(peer) ? LATEST_OLD : LATEST_NEW/h->latest = LATEST_NEW/
