# bk-read/index/index_search.c
# A cached epoch is used only for a short time.
# test: t/unit/client/log/index_rules.c
# case: a cached epoch expires
# expect: the ledger is opened
s/bk_ahead_is_recent(q->client->env, q->epoch_cache->time)/true/
