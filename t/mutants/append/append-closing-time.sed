# bk-bookied/bk-gate/rules/ledgers.c
# A closed ledger keeps its time of closing.
# test: t/system/bk-gate/rules.bats
# case: a closed ledger keeps its entries and its time of closing
# expect: the time was not saved
/^change_closed(/,/^}/s/bk_closing_time(&w->stored, stat)/stat->version/
