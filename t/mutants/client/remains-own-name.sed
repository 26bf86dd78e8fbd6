# lib/client/name/retention/log_remains.c
# An interrupted deletion removes only ledgers of the given name.
# test: t/unit/client/log/truncate_faults.c
# case: finishing a deletion deletes only the ledgers of that log
# expect: another name is unknown
s/if (s->name != NULL &&$/if (false \&\&/
