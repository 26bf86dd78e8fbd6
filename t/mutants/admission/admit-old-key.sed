# lib/daemon/admission/follow.c
# A new key's first connection revokes the older keys.
# test: t/system/bk-ledger/admission.bats
# case: the old key works until the new one first connects, and the rights stay
# expect: is_refused old
s/(void)bk_admitted_revoke(&a->list, peer->name, key);/(void)key;/
