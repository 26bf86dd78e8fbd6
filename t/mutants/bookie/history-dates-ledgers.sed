# bk-bookied/cluster/history/history.c
# The recorded time covers each received ledger.
# test: t/unit/bookie/cluster/loss_rules.c
# case: the recorded time covers every ledger from a fast clock
# expect: a ledger below the highest is covered
/^history_ledger_added(/,/^}/s/xbuf_put(.*/;/
