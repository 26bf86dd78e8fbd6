# bk-bookied/store/store_add.c
# A fenced ledger refuses its writer's adds.
# test: t/unit/bookie/store/store.c
# case: a fenced ledger accepts only recovery adds
# expect: its writer is refused
/^check_ledger(/,/^}/s/if (l->fenced)/if (false)/
/^store_add(/,/^}/s/assert(add->recovery || !l->fenced);//
