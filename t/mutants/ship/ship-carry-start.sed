# bk-add/writer/position/position.c
# A new ledger gets the position at the end of the previous one.
# test: t/unit/add/position.c
# case: the next ledger gets the position after the stored lines
# expect: only the file's own lines
s/t.rows\[n\].text = print_fields(&f, moved);/(void)0;/
