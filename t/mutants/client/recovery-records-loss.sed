# lib/client/ledger/recovery/recover_close.c
# A recovery that has given up entries records that.
# test: t/unit/client/ledger/recover_rules.c
# case: a recovery that has given up bookies records the loss
# expect: the metadata shows the loss
s/if (rec->lossy &&$/if (false \&\&/
