# lib/client/core/add/batch_add.c
# The single entries of a batch count only on a verified connection.
# test: t/unit/client/ledger/writer_rules.c
# case: a new connection to a bookie without batches is verified
# expect: nothing is acknowledged before the read
s/if (resp->connected_at > call->connected_at)/if (false)/
