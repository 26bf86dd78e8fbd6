# bk-add/writer/position/position.c
# A ledger's entries move only the position of their own file.
# test: t/unit/add/position.c
# case: the next ledger gets the position after the stored lines
# expect: only the file's own lines
s/!position_is_source(m, row->key) || m->last_entry < 0/m->last_entry < 0/
