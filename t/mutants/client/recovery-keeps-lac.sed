# lib/client/ledger/recovery/recover_read.c
# A recovery writes entries back with the LAC from which it started.
# test: t/unit/client/ledger/recover_rules.c
# case: a copy confirms no entry that another recovery could drop
# expect: it has the LAC at which the recovery began
s/f->entry.header.lac = f->rec->confirmed_lac;//
