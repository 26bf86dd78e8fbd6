/*
 * usage.h - what lives in each log, counted over all index files.
 */
#ifndef BOOKIE_USAGE_H
#define BOOKIE_USAGE_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/table/gone.h"

#include <stdbool.h>

struct log_usage {
	uint32_t number;
	uint32_t extents; /* of ledgers that are there */
	uint64_t bytes;   /* of the file */
	uint64_t live;    /* of those extents, and of states */
	bool is_pinned;   /* has the newest state of a ledger */
	bool is_replaced; /* by another log, which has all that lives of it */
};

struct usage {
	struct log_usage *logs; /* by number */
	size_t n;
	uint64_t live;    /* in all logs */
	uint64_t records; /* in all index files, */
	uint64_t dead;    /* and those of nothing that lives */
};

/* Count the logs that the set's files cover, on any thread; pause as for
 * merge_files(). 0, or -1 with errno set. */
int usage_count(struct usage *u, const struct fileset *set, struct logs *logs,
    const struct gone_table *gone, bool (*pause)(void *arg), void *arg);
void usage_fini(struct usage *u);

/* Whether nothing needs the log. */
static inline bool
log_usage_is_over(const struct log_usage *l)
{
	return (l->is_replaced || (l->extents == 0 && !l->is_pinned));
}

#endif
