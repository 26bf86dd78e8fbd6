# bk-ledger/repair/copy/ledger_repair_await.c
# A ledger is recovered for more copies only if its writer is gone.
# test: t/unit/client/repair/repair_rules.c
# case: the ledger of an unknown writer gains no copies
# expect: the ledger stays open
s/if (writer == LEDGER_WRITER_GONE)/if (true)/
