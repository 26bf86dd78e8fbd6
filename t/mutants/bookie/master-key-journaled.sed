# bk-bookied/store/store_change.c
# A master key is journaled.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a replay: another key is refused
/^adopt_key(/,/^}/s/store_append(s, JOURNAL_KEY, ledger_id, key, recovery)/journal_filling(s->journal)/
