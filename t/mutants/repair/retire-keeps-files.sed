# bk-ledger/bookies/retire.c
# The files of a retired bookie are erased only if it holds back no ledger.
# test: t/system/bk-ledger/repair/retire-local.bats
# case: a local bookie that holds back ledgers is retired only with --force
# expect: /retired.*
s/ && r->may_erase) {/) {/
