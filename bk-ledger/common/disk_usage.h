/*
 * disk_usage.h - asks bookies how much disk space ledgers use.
 *
 * Only the bookies know this, because they store entries compressed. If a bookie
 * does not report it, the uncompressed size of its share of the ledger serves as
 * an estimate. That is 0 for an open ledger, whose length is unknown.
 */
#ifndef LEDGER_DISK_USAGE_H
#define LEDGER_DISK_USAGE_H

#include "tool/connect/await.h"
#include "tool/connect/session.h"

struct disk_bookie {
	char *id;
	/* Why a share was estimated, or BK_OK if none was. BK_EBADVERSION means
	 * that the bookie does not support the query. */
	enum bk_status problem;
};

/* The part of one ledger that one bookie stores. */
struct disk_share {
	struct disk_usage *usage;
	int64_t ledger_id;
	size_t tag;    /* The caller's tag for the ledger. */
	size_t bookie; /* An index into disk_usage.bookies. */
	int64_t uncompressed;
	int64_t bytes;   /* The space used, or else the estimate. */
	bool responded;  /* The bookie responded, perhaps without a size. */
	uint64_t ticket; /* The pending query, or 0. */
};

/* Zero the struct to initialize it. */
struct disk_usage {
	struct disk_share *shares;
	size_t nshares;
	struct disk_bookie *bookies;
	size_t nbookies;

	bool out_of_memory;
	size_t pending;
	struct bk_await wait;
};

/* Add a share for each bookie of the ledger. */
void disk_usage_add(struct disk_usage *u, int64_t ledger_id,
    const struct bk_ledger_meta *m, size_t tag);
/* Query the bookies and complete all shares. Return BK_OK, BK_ENOMEM or
 * BK_ECANCELED. */
enum bk_status disk_usage_measure(struct disk_usage *u, struct bk_session *s);
void disk_usage_fini(struct disk_usage *u);

/* Estimate the uncompressed size of one bookie's share of a fragment. */
double disk_usage_of_fragment(const struct bk_ledger_meta *m, size_t index);

#endif
