/*
 * idle.h - implements --idle-exit, which shuts down an unused bookie.
 *
 * A bookie is idle if it has had no connection and no request for the given
 * time. With the embedded metadata store, the cluster must also have had no
 * sessions except those of its bookies. Such bookies exit together: the first
 * to notice takes start.lock, which keeps new clients out, and asks the others
 * to exit too.
 */
#ifndef BOOKIE_IDLE_H
#define BOOKIE_IDLE_H

#include "meta/ledger/ledger_tree.h"

#include <stdint.h>

struct idle;
struct server;

struct idle_config {
	int64_t time; /* The idle timeout, in ns. */
	const struct bk_tree *tree;
	const char *store_dir; /* Directory of the embedded store, or NULL. */
	struct server *server;
	/* Starts the shutdown; may be called repeatedly. */
	void (*leave)(void *arg);
	void *arg;
};

/* The objects that config points to must outlive the result. Return NULL if
 * memory runs out. */
struct idle *idle_new(struct bk_loop *loop, const struct idle_config *config);
/* Stop the periodic checks. */
void idle_stop(struct idle *i);
/* Call this only after the metadata store is closed. i may be NULL. start.lock
 * stays locked until the process exits, so that no client connects in
 * between. */
void idle_free(struct idle *i);

#endif
