# lib/client/name/writer/named_log_fenced.c
# After a repair, a writer acknowledges only the entries that the ledger has.
# test: t/unit/client/log/lock_rules.c
# case: an entry that a recovery has dropped is not acknowledged
# expect: only the first entry is acknowledged
s/int64_t last = w->previous.last_entry;/int64_t last = bk_writer_pushed(w->writer);/
