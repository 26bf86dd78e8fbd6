# bk-ledger/repair/copy/fragment_copy.c
# A compressed batch is forwarded only if each of its entries is intact.
# test: t/unit/client/repair/repair_rules.c
# case: a compressed batch with a corrupt entry is not forwarded
# expect: the copy fails
s/if ((r = bk_scan_get(scan, entry))->status != BK_OK)/if ((r = bk_scan_get(scan, entry)) == NULL)/
