# lib/client/ledger/recovery/recover.c
# A recovery that is meant to stop the writer records that.
# test: t/unit/client/ledger/recover_rules.c
# case: a recovery records the request to stop the writer of a log
# expect: the metadata has the request
s/return (rec->stop && bk_ledger_has_chain(m) &&/return (false \&\&/
