# bk-ledger/ledgers/truncate.c
# A truncation keeps the ledger that --before names.
# test: t/system/bk-ledger/guards.bats
# case: a ledger is deleted only as asked, and not while its log needs it
# expect: the truncation has missed its position
s/p->ledgers\[p->drop\].position);/p->ledgers[p->drop].position + 1);/
