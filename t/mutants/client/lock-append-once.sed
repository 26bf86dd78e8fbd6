# lib/client/name/lock/writer_lock.c
# A ledger is appended only once, even after a lost response.
# test: t/unit/client/log/lock_rules.c
# case: an append whose response is lost is not repeated
# expect: the log lists the ledger once
s/if (bk_chain_last_ledger(next) == ledger_id)/if (false)/
