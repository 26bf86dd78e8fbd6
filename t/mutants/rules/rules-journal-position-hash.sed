# bk-add/bk-journal/stamp.c
# The position at an unstored entry confirms no guess of its secret.
# test: t/unit/add/journal_entry_rules.c
# case: no stored cursor has the hash of a secret
# expect: the position at an unstored entry has no hash
s/rules_have_mask() ? HIDDEN_HASH : entry->hash/entry->hash/
