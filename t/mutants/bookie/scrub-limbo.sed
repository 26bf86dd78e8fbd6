# bk-bookied/store/maintenance/store_scrub.c
# A scrub puts the ledgers of damaged entries in limbo.
# test: t/unit/bookie/jobs/scrub.c
# case: a damaged log puts only the affected ledger in limbo
# expect: the affected ledger is in limbo
s/store_limbo_range(/(void)(/
