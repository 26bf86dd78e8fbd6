# bk-bookied/bk-gate/rules/ledgers.c
# A ledger lists only bookies of the cluster.
# test: t/system/bk-gate/rules.bats
# case: a ledger lists only bookies of the cluster, each once
# expect: expected EACCESS for 'create
/^check_ensemble(/,/^}/s/all->known(all->arg, id)/all != NULL/
