# lib/client/ledger/recovery/recover.c
# All entries before the last fragment count as confirmed.
# test: t/unit/client/ledger/recover.c
# case: a ledger stays unclosed while its length cannot be read
# expect: the recovery fails while the bookie of the last entry is down
s/floor = bk_recover_last_fragment(rec)->first_entry - 1;/floor = -1;/
