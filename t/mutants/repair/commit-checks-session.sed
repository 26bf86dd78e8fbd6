# bk-ledger/repair/copy/copy_commit.c
# A repair changes no metadata after its session has ended.
# test: t/unit/client/repair/replicate.c
# case: a repair does not retry its update in a new session
# expect: the repair fails
s/if (bk_meta_session(k->c->tree->meta) != k->session)/if (false)/
