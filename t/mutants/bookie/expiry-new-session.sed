# bk-bookied/cluster/collection/expiry.c
# A new session with the metadata store starts the wait for writers again.
# test: t/unit/bookie/cluster/expiry_levels.c
# case: retention fences no ledger before its writer can renew its lock
# expect: a new session starts the wait again
/^run_pass(/,/^}/s/|| e->store_session != bk_meta_session(meta)//
