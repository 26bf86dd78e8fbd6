/*
 * worker.h - ledgers that are marked are repaired, one after the other, some
 * at a time, as long as repair is switched on (metadata.md 7.4). Others, Java's
 * among them, may do the same at the same time.
 *
 * What fails is tried again later and later: after 10 seconds, then twice as
 * long each time, up to 5 minutes.
 */
#ifndef BK_WORKER_H
#define BK_WORKER_H

#include "bk-ledger/repair/replicate.h"

struct bk_worker_options {
	/* Who is to be emptied is found out by the worker itself. */
	struct bk_replicate_options replicate;
	int jobs;              /* ledgers at a time, 1 to BK_WORKER_JOBS_MAX */
	int64_t interval;      /* ns between looks for marks */
	int64_t (*wall)(void); /* ms since the epoch */
};
#define BK_WORKER_JOBS_MAX 64

struct bk_worker_events {
	/* A ledger that was marked is whole, or why not. */
	void (*done)(void *arg, int64_t ledger_id, enum bk_status status,
	    const struct bk_replicate_result *result);
	void (*mended)(void *arg, int64_t ledger_id, int64_t first,
	    int64_t last, const char *from, const char *to);
	/* Repair is switched off, or on again. */
	void (*switched)(void *arg, bool off);
	/* The store failed; it goes on trying. */
	void (*failed)(void *arg, enum bk_status status);
};

struct bk_worker;
/* Runs until freed. events is kept by reference. NULL when out of memory. */
struct bk_worker *bk_worker_new(struct bk_client *c,
    const struct bk_worker_options *options,
    const struct bk_worker_events *events, void *arg);
/* There are new marks. */
void bk_worker_kick(struct bk_worker *w);
/* Crash-like but for the locks, which are given back. NULL is fine. */
void bk_worker_free(struct bk_worker *w);

#endif
