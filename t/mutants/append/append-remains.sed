# bk-bookied/bk-gate/rules/chains.c
# A peer deletes pages only of a deleted log.
# test: t/system/bk-gate/rules.bats
# case: a lock must be ephemeral, and a page changes only with its record
# expect: expected EACCESS for 'delete
/^check_remains(/,/^}/s/at\.chain\.state != BK_CHAIN_DELETED/false/
