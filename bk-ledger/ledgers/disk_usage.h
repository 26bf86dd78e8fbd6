/*
 * disk_usage.h - asks bookies how much disk space ledgers use.
 *
 * Only the bookies know this, because they store entries compressed. If a bookie
 * does not report it, the uncompressed size of its share of the ledger serves as
 * an estimate. That is 0 for an open ledger, whose length is unknown.
 */
#ifndef LEDGER_DISK_USAGE_H
#define LEDGER_DISK_USAGE_H

#include "connect/runtime.h"
#include "env/fiber.h"

struct disk_bookie {
	char *id;
	/* The error that kept this bookie from reporting the size of a ledger,
	 * or BK_OK. BK_EBADVERSION means that the bookie does not support the
	 * query. */
	enum bk_status problem;
};

/* The part of one ledger that one bookie stores. */
struct disk_share {
	struct disk_usage *usage;
	int64_t ledger_id;
	/* The value passed to disk_usage_add(), by which the caller identifies
	 * the ledger. */
	size_t tag;
	/* The index of the bookie in disk_usage.bookies. */
	size_t bookie;
	int64_t uncompressed;
	/* The disk space that the bookie reported, or an estimate if it
	 * reported none. */
	int64_t bytes;
	bool responded;   /* The bookie responded, perhaps without a size. */
	bool is_reported; /* `bytes` is not an estimate. */
	uint64_t ticket;  /* Handle of the pending query, or 0. */
};

/* The disk usage of a set of ledgers. Zero the struct to initialize it. */
struct disk_usage {
	struct disk_share *shares;
	size_t nshares;
	struct disk_bookie *bookies;
	size_t nbookies;

	bool out_of_memory;
	size_t pending;
	struct bk_event answered;
};

/* Add a ledger to `u`, as one struct disk_share for each of its bookies. */
void disk_usage_add(struct disk_usage *u, int64_t ledger_id,
    const struct bk_ledger_meta *m, size_t tag);
/* Ask the bookies how much disk space each ledger in `u` takes, and store the
 * results in u->shares[i].bytes. Return BK_OK, BK_ENOMEM or BK_ECANCELED. */
enum bk_status disk_usage_measure(struct disk_usage *u, struct bk_runtime *s);
void disk_usage_fini(struct disk_usage *u);
/* Return whether a bookie's problem is that it has not responded. */
bool disk_usage_is_silence(enum bk_status problem);

/* Estimate how many uncompressed bytes each bookie stores for the fragment with
 * this index. */
double disk_usage_of_fragment(const struct bk_ledger_meta *m, size_t index);

#endif
