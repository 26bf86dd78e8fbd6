# bk-bookied/cluster/history/generation.c
# A read of the generation record follows a sync with the metadata store.
# test: t/unit/bookie/cluster/id_rules.c
# case: a bookie records its position, and stops if its id is taken
# expect: the read of the record follows a sync
/^generation_read(/,/^}/s/bk_meta_sync(tree->meta, tree->root, bk_meta_ignore, NULL);//
