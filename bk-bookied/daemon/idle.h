/*
 * idle.h - implements --idle-exit, which shuts down an unused bookie.
 *
 * A bookie is idle if it has had no connection, request or recompression for the
 * given time. With the embedded metadata store, no client may have had a metadata
 * session during that time either.
 *
 * The bookies of an embedded cluster exit together. The first bookie that finds
 * the cluster idle locks the file start.lock, which keeps new clients out. It
 * then asks the other bookies to exit.
 */
#ifndef BOOKIE_IDLE_H
#define BOOKIE_IDLE_H

#include "meta/ledger/ledger_tree.h"

#include <stdint.h>

struct idle;
struct server;
struct store;

struct idle_config {
	int64_t time; /* The idle timeout, in ns. */
	const struct bk_tree *tree;
	const char *store_dir; /* Directory of the embedded store, or NULL. */
	struct server *server;
	const struct store *storage;
	/* Called to shut the idle bookie down. */
	void (*leave)(void *arg);
	void *arg;
};

/* Start checking periodically whether the bookie is idle. The objects that `config` points
 * to must outlive the returned object. Return NULL if its fiber cannot be started. */
struct idle *idle_new(const struct idle_config *config);
/* Stop the periodic checks. */
void idle_stop(struct idle *i);
/* Free `i`, which may be NULL, before the metadata store is closed. The file
 * start.lock stays locked until the process exits, so that no client connects
 * to a bookie that is shutting down. */
void idle_free(struct idle *i);

#endif
