# bk-bookied/store/store_add.c
# Only a recovery add may replace an unreadable entry.
# test: t/unit/bookie/store/store_rules.c
# case: a damaged entry is neither denied, replaced nor compacted away
# expect: a writer cannot replace the entry
/^check_duplicate(/,/^}/s/BK_EDAMAGE && add->recovery/BK_EDAMAGE/
