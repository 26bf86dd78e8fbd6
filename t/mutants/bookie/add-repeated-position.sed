# bk-bookied/store/store_add.c
# The response to a repeated or refused add waits for the sync of the ledger's last change.
# test: t/unit/bookie/store/store.c
# case: added entries can be read and listed
# expect: all changes are durable
/^store_add(/,/^}/s/\*position = store_required_position(s, l);/*position = l->changed != before ? store_required_position(s, l) : 0;/
/^store_add(/,/^}/s/status = check_ledger(s, add, l);/uint32_t before = l->changed; status = check_ledger(s, add, l);/
