# bk-ledger/common/ledger/ownership.c
# If the named logs cannot be listed, no ledger of a log counts as an orphan.
# test: t/unit/client/log/orphan_faults.c
# case: no ledger is an orphan if the logs cannot be listed
# expect: the ledger is not an orphan
/^read_names(/,/^}/{/^\t\tnames.unsure = true;/d}
