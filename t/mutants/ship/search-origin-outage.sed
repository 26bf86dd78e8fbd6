# bk-add/bk-ship/files/orphans.c
# An outage fails the search for the origins of the logs.
# test: t/unit/add/search_faults.c
# case: an outage fails the search for a log's origin
# expect: it reports the outage
/^outage_of(/,/^}/s/bk_waiting_can_help(status)/false/
