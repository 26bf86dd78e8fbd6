# bk-add/writer/append/appender_attempt.c
# A writer stops if its ledger has the entries of another log.
# test: t/unit/add/appender.c
# case: a writer stops if its ledger has the entries of another log
# expect: the writer gives up
s/if (status != BK_EEXIST)/if (true)/
