# bk-bookied/server/request.c
# A peer that may only append uses the master key of the metadata.
# test: t/system/bk-gate/append-only.bats
# case: a machine cannot give a ledger another master key
# expect: expected EACCESS for 'add
/^find_append_rules(/,/^}/s/if (status == BK_OK &&/if (false \&\&/
