/*
 * gc.h - garbage collection, which periodically removes the local data of
 * ledgers whose metadata has been deleted. It runs on the event loop thread.
 */
#ifndef BOOKIE_GC_H
#define BOOKIE_GC_H

#include "bk-bookied/cluster/history.h"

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
/* Stop the collector, so that the ledger storage can be closed. A running pass
 * ends at its next callback. */
void gc_stop(struct gc *g);
/* Call this only after the metadata store is closed, so that no callback is
 * outstanding. g may be NULL. */
void gc_free(struct gc *g);
void gc_set_interval(struct gc *g, int64_t interval);

/* Create and start a collector that also keeps the bookie's history. */
struct gc *gc_open(struct bk_loop *loop, const struct history_config *config);
void gc_set_schedule(struct gc *g, int64_t interval, bool may_hurry);
void gc_start(struct gc *g, bk_done_cb *cb, void *arg);
struct history *gc_history(struct gc *g);

/* The result of a garbage collection pass. */
struct gc_found {
	size_t removed;
	/* Ledgers that this pass first found missing from the metadata store.
	 * The next pass removes them. */
	size_t waiting;
	/* Number of deleted ledgers that were kept because so many deletions
	 * suggest a mistake; see gc_confirm(). */
	size_t held_back;
};
/* Run a garbage collection pass now, or after the running pass, and then call
 * done(). Only one such request may be outstanding. */
void gc_run(struct gc *g, void (*done)(void *arg, const struct gc_found *found),
    void *arg);
/* Lift the safety limit on the number of ledgers that one pass may remove. The
 * limit returns after the next complete pass. */
void gc_confirm(struct gc *g);

#endif
