# bk-ledger/bookies/retire_check.c
# A bookie is retired only if the others suffice for each ensemble size in use.
# test: t/unit/client/repair/removal_rules.c
# case: a bookie is not retired if a log's ensemble size needs it
# expect: the check fails
s/if (others >= need.size)/if (others + 1 >= need.size)/
