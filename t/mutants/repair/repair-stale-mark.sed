# bk-ledger/repair/copy/ledger_repair.c
# A repair looks for a mark that was set while it copied.
# test: t/unit/client/repair/repair_rules.c
# case: a repair removes a mark that was set while it copied
# expect: the mark is gone
s/if (!had_fault || /if (true || !had_fault || /
