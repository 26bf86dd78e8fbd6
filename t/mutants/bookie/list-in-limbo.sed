# bk-bookied/server/list.c
# A request to list the entries of a ledger in limbo gets an error status.
# test: t/unit/bookie/server/bookie_waits.c
# case: the list of a ledger in limbo is refused
# expect: the response is an error
/^respond_list(/,/^}/s/BK_OK : BK_EIO/BK_OK : BK_OK/
