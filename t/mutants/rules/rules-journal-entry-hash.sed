# bk-add/bk-journal/entry_rules.c
# The cursor of a masked entry confirms no guess of its secret.
# test: t/unit/add/journal_entry_rules.c
# case: no stored cursor has the hash of a secret
# expect: a masked entry has no hash
s/HIDDEN_HASH : is_masked)/HIDDEN_HASH : is_masked \&\& false)/
