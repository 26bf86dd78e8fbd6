# lib/crypto/trust.c
# The key of bk-users needs more than read for a hub's ledger.
# test: t/system/bk-gate/refusals.bats
# case: of the keys in a peers file, only that of bk-users cannot read a hub's ledger
# expect: expected exit code 77
/^bk_peer_is_users(/,/^}/s/line->kind == BK_PEER_KEY &&$/false \&\&/
