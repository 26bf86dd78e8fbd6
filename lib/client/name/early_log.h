/*
 * early_log.h - a snapshot of the log that a program is about to open. It is read while
 * the program connects, and normally replaces only the first lookup of that log.
 */
#ifndef BK_EARLY_LOG_H
#define BK_EARLY_LOG_H

#include "client/core/client.h"
#include "meta/chain/chain.h"

struct bk_early_log {
	const char *name;
	struct bk_chain_snapshot at; /* The id is -1 if there is no such log. */
	struct bk_node_stat name_stat;
	bool is_locked, is_pinned;
	int64_t time;
	uint64_t session;
};

/* Read the snapshot, blocking, and return whether it is usable. `name` must outlive it. */
bool bk_early_log_read(const struct bk_tree *tree, const char *name,
    struct bk_early_log *log);
/* Return the client's snapshot if it is of this log, and recent or pinned, or else NULL. */
const struct bk_early_log *bk_early_log_take(struct bk_client *c,
    const char *name);
/* Like bk_early_log_take(), but only for a log without a writer. All lookups then get the
 * snapshot, until it is dropped or a writer opens the log. If the log has changed by then,
 * opening it fails with BK_EVERSION. */
const struct bk_early_log *bk_early_log_pin(struct bk_client *c,
    const char *name);
void bk_early_log_drop(struct bk_client *c);

#endif
