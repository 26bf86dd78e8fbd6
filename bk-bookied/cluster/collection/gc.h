/*
 * gc.h - garbage collection, which periodically removes the local data of
 * ledgers whose metadata has been deleted or no longer lists this bookie. It runs
 * on the event loop thread.
 */
#ifndef BOOKIE_GC_H
#define BOOKIE_GC_H

#include "bk-bookied/cluster/history/history.h"

#include "format/print/gc_cause.h"

#include <stdint.h>

struct gc;

#define GC_INTERVAL (600 * BK_SECOND) /* The default time between passes. */

/* Create the garbage collector; gc_start() starts it. The objects that `config` points to
 * must outlive the collector. Return NULL if its fiber cannot be started. */
struct gc *gc_open(const struct history_config *config);
/*
 * Set the time between garbage collection passes, in ns. If `may_hurry` is
 * true, passes run sooner while the disks are filling up, and GC_INTERVAL is
 * extended for very many ledgers.
 */
void gc_set_schedule(struct gc *g, int64_t interval, bool may_hurry);
/*
 * Check whether the metadata store was restored from a backup, blocking until it
 * responds. Then start the periodic passes, even if the check has failed. Return
 * BK_OK, BK_ECANCELED, BK_ENOMEM, or BK_EDAMAGE if ledger ids were reused.
 */
enum bk_status gc_start(struct gc *g);
/* Stop the collector, so that the ledger storage can be closed. */
void gc_stop(struct gc *g);
/* Free the garbage collector `g`, which may be NULL. */
void gc_free(struct gc *g);
/*
 * Return the object that detects a restore of the metadata store (see
 * history.h). The caller must notify that object of each new ledger and of each
 * reconnection to the metadata store.
 */
struct history *gc_history(struct gc *g);

/* The result of the latest garbage collection pass. */
struct gc_found {
	size_t removed;
	/* Number of ledgers that this pass found deleted or surplus for the first time.
	 * They are removed if the next pass agrees. */
	size_t waiting;
	/*
	 * The number of ledgers that are kept because the metadata store may
	 * have lost their metadata, and the total size of their entries.
	 */
	size_t held;
	uint64_t held_bytes;
	enum bk_gc_cause held_why;
};
const struct gc_found *gc_found(const struct gc *g);

/* Collect garbage now, or after the running pass, and then call done(). A
 * second pass follows at once if the first one finds deleted ledgers. Only one
 * such request may be outstanding. */
void gc_run(struct gc *g, void (*done)(void *arg), void *arg);
/*
 * Let the current or next gc_run() also remove the ledgers that are normally
 * kept because their metadata may have been lost by accident.
 */
void gc_confirm(struct gc *g);

#endif
