/*
 * gc.h - garbage collection, which periodically removes the local data of
 * ledgers whose metadata has been deleted. It runs on the event loop thread.
 */
#ifndef BOOKIE_GC_H
#define BOOKIE_GC_H

#include "meta/ledger/ledger_tree.h"

#include <stdint.h>

struct gc;
struct store;

struct gc_config {
	const struct bk_tree *tree;
	struct store *store;
	const char *instance_id; /* The cluster's instance id, or NULL. */
	int64_t interval;        /* Time between passes, in ns. */
};

/* Start the collector; its first pass runs after one interval. The objects that
 * config points to must outlive it. Return NULL if memory runs out. */
struct gc *gc_new(struct bk_loop *loop, const struct gc_config *config);
/* Stop using the ledger storage. A running pass ends at its next callback. */
void gc_stop(struct gc *g);
/* Call this only after the metadata store is closed, so that no callback is
 * outstanding. g may be NULL. */
void gc_free(struct gc *g);
void gc_set_interval(struct gc *g, int64_t interval);

/* The result of a pass. */
struct gc_found {
	size_t removed;
	/* Newly absent ledgers, due for removal in the next pass. */
	size_t waiting;
	size_t held_back; /* Ledgers whose mass removal awaits gc_confirm(). */
};
/* Run a pass now, or after the current one, and then call done. Only one such
 * request may be outstanding. */
void gc_run(struct gc *g, void (*done)(void *arg, const struct gc_found *found),
    void *arg);
/* Allow the next complete pass to remove any number of ledgers. */
void gc_confirm(struct gc *g);

#endif
