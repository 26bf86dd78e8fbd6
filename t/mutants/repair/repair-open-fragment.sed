# bk-ledger/repair/copy/ledger_repair_plan.c
# No bookie is replaced in a fragment that its writer may still extend.
# test: t/unit/client/repair/replicate.c
# case: an open ledger with a lost member is left to its running writer
# expect: the repair waits for the writer
s/switch (f->closed ? choose_action/switch (true ? choose_action/
