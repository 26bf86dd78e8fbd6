# bk-bookied/store/store_add.c
# A new copy of a ledger's last entry counts as a rewrite.
# test: t/unit/bookie/store/store_rules.c
# case: a new copy of the last entry supersedes the stored batch
# expect: batch reads look for the new copy
s/if (first <= l->last_entry)/if (first < l->last_entry)/
