# bk-add/writer/append/appender_attempt.c
# Nothing is resent until the ledger of the entries in flight has been read.
# test: t/unit/add/appender.c
# case: nothing is resent while the fate of the entries is unknown
# expect: the attempt is repeated
s/if (status != BK_OK && status != BK_ENOLEDGER)/if (false)/
