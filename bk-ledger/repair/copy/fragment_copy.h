/*
 * fragment_copy.h - copies the missing replicas of one fragment.
 *
 * Each entry is read from a replica, verified, and written to every target
 * bookie that needs it. The entry is not changed; it keeps its LAC (last add
 * confirmed) field and its timestamp. Some replicas have no timestamp, so a
 * replica that has one is preferred as the source. Entries are read and written
 * in batches. The adds carry the recovery flag, so bookies accept them even if
 * the ledger is fenced. The ledger metadata is not changed.
 *
 * An entry of a closed ledger counts as unreadable only after all bookies have been
 * searched for it (replica_search.h).
 *
 * A replacement bookie is of no use unless it gets every entry, so a copy to one
 * stops at the first unreadable entry. Any other copy skips unreadable entries,
 * and reports the error at its end. It does not read through a long gap; see
 * held_entries.h.
 */
#ifndef LEDGER_FRAGMENT_COPY_H
#define LEDGER_FRAGMENT_COPY_H

#include "bk-ledger/repair/check/replica_check.h"

#include "client/core/credentials.h"

struct fragment_copy_config {
	struct bk_client *c;
	int64_t ledger_id;
	const struct bk_ledger_keys *ledger;
	const struct check_result *checked;
	const struct fragment *fragment;
	/* targets[i] is the bookie that receives the missing entries of
	 * ensemble position i, or NULL. */
	const char *const *targets;
	bool lose;
	/* If true, the copy never uses high-priority writes, which would make a
	 * read-only bookie accept the entries. */
	bool background;
	/* Bytes to write per second, before compression; 0 for no limit. */
	int64_t rate;
	/* If not NULL, all copies with the same pointer share the rate. They keep the
	 * time of their next read in this variable, which starts at 0. */
	int64_t *rate_clock;
	/* If not NULL, the copy avoids the slow sources in this record, and reports its
	 * waits for the targets to it. */
	struct delays *delays;
	/* If not NULL, this returns whether the copy may continue without the target for
	 * an ensemble position, which is slow. */
	bool (*may_drop)(void *arg, int position);
	void *arg;
};

struct fragment_copy_result {
	/* The number of entries that were stored, and their total size before
	 * compression. */
	int64_t copied, bytes;
	int64_t next;       /* The first entry whose copy has not started. */
	int64_t entry;      /* The first unreadable entry, or -1. */
	const char *target; /* A bookie on which a write failed, or NULL. */
	/* A bookie that could not be searched for an unreadable entry, or "". */
	char unsearched[256];
	/* Bit mask of the positions whose targets were dropped, and still lack entries. */
	uint64_t dropped;
	/* The entries that were skipped because no replica exists. They are
	 * recorded only if config.lose is true. */
	struct bk_runs lost;
};

/* Copy the replicas, blocking, and keep *result up to date meanwhile. BK_OK means
 * that every entry was copied, except those in result->lost, to every target that is not
 * in result->dropped. The caller frees result->lost in every case. */
enum bk_status fragment_copy_run(const struct fragment_copy_config *config,
    struct fragment_copy_result *result);

#endif
