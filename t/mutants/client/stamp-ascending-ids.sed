# lib/client/index/index_stamp.c
# Only a table whose ledger ids ascend gets a stamp.
# test: t/unit/client/log/index_rules.c
# case: a table whose ledger ids do not ascend gets no stamp
# expect: there is no stamp
s/if (i > 0 && s->ledger_id/if (false \&\& s->ledger_id/
