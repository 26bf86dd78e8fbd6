# bk-ledger/repair/check/replica_check_open.c
# The check of an open ledger includes the entries after its LAC.
# test: t/unit/client/repair/replicate.c
# case: an entry after the LAC is copied if it may have been acknowledged
# expect: the entry is copied only if it is on an ack quorum
s/MAX(found.lac, found.entry_id)/found.lac/
