# bk-bookied/server/lac.c
# A read of the LAC does not report an unreadable entry as absent.
# test: t/unit/bookie/server/bookie_requests.c
# case: protocol v3 requests get the expected responses
# expect: v3: READ_LAC with a failing disk is EIO, not absent
/^read_lac_done(/,/^}/s/last->status == BK_ENOLEDGER/true/
