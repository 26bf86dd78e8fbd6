# bk-add/writer/append/appender_send.c
# A new entry waits for those that must be resent.
# test: t/unit/add/appender.c
# case: a new entry does not overtake those that must be resent
# expect: the new entry is refused
s/ || a->sent != bk_pending_pushed(a->pending)) {/) {/
