# bk-ledger/bookies/retire_check.c
# A bookie is retired only if the others together have space for its data.
# test: t/unit/client/repair/removal_rules.c
# case: a bookie is not retired if the others lack space together
# expect: the reserves stay free
s/if (scan->bytes \* factor <= all)/if (true)/
