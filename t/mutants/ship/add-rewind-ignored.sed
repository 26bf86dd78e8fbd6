# bk-add/writer/append/appender_send.c
# The entries that a fenced ledger lacks count as unsent.
# test: t/unit/add/appender.c
# case: an entry that awaits its resending is not confirmed
# expect: a later ledger confirms nothing
/^appender_rewind(/,/^}/s/a->sent = .*;//
