# bk-bookied/server/ledger_name.c
# A bookie that is in every fragment permits no gap.
# test: t/system/bk-gate/append-only.bats
# case: a second fragment on the same bookie permits no gap
# expect: expected EBADREQ for 'lac
/^is_in_every_fragment(/,/^}/s/return (true)/return (m->nfragments == 1)/
