/* lock_probe.h - finds out which process has the writer lock of a named log. */
#ifndef BK_LOCK_PROBE_H
#define BK_LOCK_PROBE_H

#include "client/name/named_log.h"

/* A named log and its writer lock, as bk_lock_probe() found them. */
struct bk_lock_probe {
	/* id of the named log, or -1 if the log does not exist */
	int64_t chain_id;
	enum {
		BK_LOCK_FREE, /* The lock has no owner, or its owner is dead. */
		BK_LOCK_OURS, /* This session still holds the lock. */
		BK_LOCK_TAKEN,
	} lock;
	char owner[BK_LOCK_OWNER_SIZE];
	/* The version of the log's metadata before the lock was read. */
	int32_t chain_version;
};

/* Look up a named log and its lock, blocking. If the lock exists, `watch` fires
 * when it is released. */
enum bk_status bk_lock_probe(const struct bk_tree *tree, const char *name,
    struct bk_watch watch, struct bk_lock_probe *p);
/* Delete the lock after a probe has reported BK_LOCK_OURS, unless another writer
 * may have taken it since. This blocks. */
enum bk_status bk_lock_probe_release(const struct bk_tree *tree,
    const struct bk_lock_probe *p);

#endif
