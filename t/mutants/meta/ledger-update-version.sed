# lib/meta/ledger/ledger_update.c
# A ledger's metadata is written only at the version that was read.
# test: t/unit/meta/ledger_node.c
# case: an update writes, succeeds unchanged or stops as decided
# expect: a second attempt is made
/^write_meta(/,/^}/s/\.version = \*version/.version = BK_ANY_VERSION/
