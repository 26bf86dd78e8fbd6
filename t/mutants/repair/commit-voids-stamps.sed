# bk-ledger/repair/copy/copy_commit.c
# A repair that gives up entries voids the stamps of the indexes.
# test: t/unit/client/repair/repair_rules.c
# case: giving up an entry voids the stamps of all indexes
# expect: the epoch has changed
s/bool loses_entries = k->lost != NULL && /bool loses_entries = false \&\& /
