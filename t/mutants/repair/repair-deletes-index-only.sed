# bk-ledger/repair/copy/ledger_repair.c
# A repair deletes an unreadable ledger only if it is an index.
# test: t/unit/client/repair/replicate.c
# case: entries without a replica are given up only on request
# expect: the repair fails: OK
s/return (r->is_index && /return (/
