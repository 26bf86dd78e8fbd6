# bk-bookied/files/lookup.c
# A damaged extent counts as repaired only if all its entries have newer copies.
# test: t/unit/bookie/store/store_rules.c
# case: compaction keeps a damaged extent until all of it is repaired
# expect: another entry is still unreadable
/^lookup_is_repaired(/,/^}/s/copies >= damaged->count/true/
