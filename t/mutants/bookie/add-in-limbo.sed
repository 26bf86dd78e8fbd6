# bk-bookied/store/store_add.c
# A ledger in limbo refuses ordinary adds, because its fence may be lost.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a stop
# expect: at once: a ledger in limbo refuses its writer
/^check_ledger(/,/^}/s/store_in_limbo(s, l->id, l) &&/false \&\&/
