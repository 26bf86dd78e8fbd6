# bk-bookied/store/store_read.c
# A ledger in limbo does not report an entry after its last one as absent.
# test: t/unit/bookie/store/store_manifest.c
# case: a lost ledger fenced during limbo stays in limbo after a crash
# expect: its entries are not reported as absent
/^from_ledger(/,/^}/s/store_in_limbo(s, ledger_id, l) ? BK_EUNKNOWNSTATE/false ? BK_EUNKNOWNSTATE/
