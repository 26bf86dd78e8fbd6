# lib/client/name/lock/writer_lock.c
# A writer syncs with the metadata store before it confirms its lock.
# test: t/unit/client/log/lock_rules.c
# case: a lock is not confirmed without a sync
# expect: the confirmation fails
s/bk_node_sync(lock->tree->meta, lock->tree->root);/BK_OK;/
