# hub-relay/persistence/log_ledger.c
# A ledger gets entries only after the shard's node lists it.
# test: t/unit/hub/log/hub_log.c
# case: takeovers at random moments lose no stored record
# expect: every seed replays each stored record once and in order
s/if (status != BK_OK) {/if (status != BK_OK \&\& g->number == 0) {/
