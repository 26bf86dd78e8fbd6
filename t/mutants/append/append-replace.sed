# bk-bookied/store/store_add.c
# A peer that may only append replaces no entry.
# test: t/system/bk-gate/append-only.bats
# case: a recovery add replaces no entry, whatever the digest
# expect: expected EIO
/^check_duplicate(/,/^}/s/if (add->rules != NULL) {/if (false) {/
/^check_duplicate(/,/^}/s/verdict = add->rules == NULL ?/verdict = true ?/
