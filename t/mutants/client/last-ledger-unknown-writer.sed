# lib/client/name/retention/last_ledger.c
# A writer that may only have lost its session is fenced only on request.
# test: t/unit/client/log/deletion_rules.c
# case: a writer that may still run is fenced only on request
# expect: the ledger stays open
s/if (!l->writer_ended && l->level != BK_EXPIRE_FENCE)/if (false)/
