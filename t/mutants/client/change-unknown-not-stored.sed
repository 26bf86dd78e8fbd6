# lib/client/ledger/writer/writer_change.c
# An ensemble change whose outcome is unknown does not count as stored.
# test: t/unit/client/ledger/writer_rules.c
# case: an ensemble change whose response is lost is repeated
# expect: nothing is acknowledged meanwhile
/^end_change(/,/^}/s/if (status == BK_OK) {/if (status == BK_OK || bk_response_lost(status)) {/
