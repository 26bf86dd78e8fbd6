# lib/client/name/writer/named_log_next.c
# A new writer of a log recovers the last ledger before it appends its own.
# test: t/unit/client/log/named_log.c
# case: the caller supplies custom metadata for each ledger
# expect: an open passes the recovered ledger
s/^\tif (id != -1)$/\tif (false)/
