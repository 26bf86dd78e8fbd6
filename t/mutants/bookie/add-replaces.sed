# bk-bookied/store/store_add.c
# Only a recovery add may replace a corrupt copy.
# test: t/unit/bookie/store/store_rules.c
# case: a writer cannot replace an entry by one with another header
# expect: the add's status
/^check_duplicate(/,/^}/s/DUPLICATE_REPLACES && add->recovery/DUPLICATE_REPLACES/
