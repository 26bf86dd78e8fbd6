# bk-add/writer/append/appender_send.c
# Each acknowledgement moves the position of the input.
# test: t/unit/add/appender.c
# case: only acknowledged entries are confirmed and move the position
# expect: the position follows the ack
s/a->tracker->stored(a->input, (size_t)n);/(void)0;/
