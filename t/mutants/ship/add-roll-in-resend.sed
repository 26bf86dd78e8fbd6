# bk-add/writer/append/appender_send.c
# Resent entries continue the position of their ledger, so a rollover waits for them.
# test: t/unit/add/appender.c
# case: the entries that a fenced ledger lacks share the next ledger
# expect: the rollover waits for them
s/if (!a->rewound && (a->roll_deferred/if ((a->roll_deferred/
