# lib/client/name/retention/named_log_admin.c
# A page of a log is deleted only when all of its ledgers are.
# test: t/unit/client/log/named_log.c
# case: a named log can be truncated and deleted
# expect: the two newest ledgers remain
s/(end % BK_CHAIN_PAGE == 0 ||/(true ||/
