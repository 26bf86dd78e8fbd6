# lib/client/ledger/writer/writer_close.c
# A writer does not accept a close at another entry as its own.
# test: t/unit/client/ledger/writer_rules.c
# case: a close fails if the ledger was closed at another entry
# expect: the close fails
s/ && m->last_entry == bk_writer_lac(w) &&$/ \&\&/
s/m->length == bk_writer_length(w) &&$//
