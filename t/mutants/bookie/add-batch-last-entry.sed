# bk-bookied/store/store_add.c
# A batch that begins at the ledger's last entry is compared with it.
# test: t/unit/bookie/store/store_rules.c
# case: a batch cannot replace the last entry of an earlier memtable
# expect: the batch's status
s/if (h->first > l->last_entry)/if (h->first >= l->last_entry)/
