# bk-add/bk-journal/round.c
# The position moves to the end of a boot only once its entries are acknowledged.
# test: t/unit/add/journal_position.c
# case: the position does not leave a boot with unacknowledged entries
# expect: it stays at the ack
/^end_boot(/,/^}/s/!journal_is_drained(j)/false/
