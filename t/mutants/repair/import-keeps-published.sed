# bk-ledger/transfer/staging.c
# Discarding an import deletes no log that has been published.
# test: t/unit/client/log/staging_faults.c
# case: discarding an import spares other imports and published logs
# expect: its ledger exists
/^staging_discard/,/^}/s/ && found != st->chain_id))/))/
