# hub-relay/persistence/ledger.c
# A ledger that the present owner has just created is not deleted as an orphan.
# test: t/unit/hub/log/hub_cleanup.c
# case: only an earlier owner's unlisted ledger is an orphan
# expect: the current owner may still list its ledger
s/i + 1 < node->nterms/i < node->nterms/
