# bk-add/writer/append/appender_send.c
# An acknowledgement confirms no entry after its own.
# test: t/unit/add/appender.c
# case: only acknowledged entries are confirmed and move the position
# expect: later entries are not confirmed
s/MIN((uint64_t)(entry_id - first->id) + 1,/MIN(UINT64_MAX,/
