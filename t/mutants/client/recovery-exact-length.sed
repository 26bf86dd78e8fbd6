# lib/client/ledger/recovery/recover_close.c
# A recovery does not close a ledger whose length it cannot read.
# test: t/unit/client/ledger/recover.c
# case: a ledger stays unclosed while its length cannot be read
# expect: the recovery fails while the bookie of the last entry is down
s/if (!rec->lose || may_exist)/if (may_exist)/
