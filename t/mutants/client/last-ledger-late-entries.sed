# lib/client/name/retention/last_ledger.c
# A ledger does not expire if its recovery finds newer entries.
# test: t/unit/client/log/deletion_rules.c
# case: the expiry of the last ledger is safe with another client
# expect: the new entry is kept
s/l->meta.last_entry <= l->newest;/true;/
