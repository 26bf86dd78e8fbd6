# lib/client/ledger/writer/writer_change.c
# An ensemble change whose outcome is unknown is repeated.
# test: t/unit/client/ledger/writer_rules.c
# case: an ensemble change whose request is lost is repeated
# expect: the writer continues
s/if (w->change.unknown && !w->change.running && !w->close_running &&/if (false \&\&/
