/*
 * usage.h - computes how much of each entry log is live, from the index files.
 */
#ifndef BOOKIE_USAGE_H
#define BOOKIE_USAGE_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/table/tombstones.h"

struct log_usage {
	uint32_t number;
	uint32_t extents; /* Number of live extents. */
	uint64_t bytes;   /* Size of the file. */
	/* Bytes that are still needed: the live extents, and the ledger states
	 * that have no newer version. */
	uint64_t live;
	/* Bytes in small extents that compaction could merge, because the same
	 * ledger's previous or next extent is also small and is in another
	 * log. */
	uint64_t fragments;
	/* The log holds the current state (master key, fence) of some ledger,
	 * so it must be kept. */
	bool is_pinned;
	/* The log is obsolete, because compaction has copied its live data to
	 * another log. */
	bool is_replaced;
	bool is_compacted; /* The log was compacted after it was counted. */
};

struct usage {
	/* One element for each entry log, sorted by log number. */
	struct log_usage *logs;
	size_t n;
	uint64_t live; /* Live bytes in all logs. */
};

/* Compute the live bytes of each entry log that the index files in `set` cover.
 * Any thread may call this. Return 0, or -1 with errno set. */
int usage_count(struct usage *u, const struct fileset *set, struct logs *logs,
    const struct tombstones *tombstones, struct pause pause);
void usage_fini(struct usage *u);

/* Return whether the log can be removed. */
static inline bool
log_usage_is_unused(const struct log_usage *l)
{
	return (l->is_replaced || (l->extents == 0 && !l->is_pinned));
}

#endif
