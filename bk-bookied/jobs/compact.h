/*
 * compact.h - what lives of some logs is copied to a new one, in the order of
 * ledgers; then nothing of the old ones is needed. In steps, for the writer
 * thread.
 *
 * The new log and its index file name the logs that they replace. Once both
 * are durable the old logs may go at any time; until then the old ones count,
 * and the new log, should it be there already, says the same again.
 *
 * A log that is damaged is left where it is, readable as far as it can be read;
 * the others are replaced all the same.
 */
#ifndef BOOKIE_COMPACT_H
#define BOOKIE_COMPACT_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/table/gone.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The logs of one compaction. */
#define COMPACT_LOGS 64

struct compact;

struct compact_config {
	const struct fileset *set;
	struct logs *logs;
	const struct gone_table *gone;
	const uint32_t *old; /* at most COMPACT_LOGS, ascending */
	size_t nold;
	const char *dir; /* where the new log goes */
	uint32_t number; /* of it: above all logs in the set, below all that
	                     are still to be flushed */
	bool (*pause)(void *arg); /* as for merge_files() */
	void *arg;
};

/* What came of it. */
struct compacted {
	struct index *index; /* NULL: nothing was replaced */
	uint64_t log_bytes;  /* of the new log */
	uint32_t replaced[COMPACT_LOGS];
	size_t nreplaced;
	uint32_t bad[COMPACT_LOGS]; /* left where they are: damaged */
	size_t nbad;
	bool is_damaged; /* an index page is, too, which concerns these */
	struct index_damage damage;
};

/* What config points to must outlive it. NULL with errno set. */
struct compact *compact_new(const struct compact_config *config);
/* Go on for about so many bytes, read and written; *bytes becomes what it
 * was. 1: there is more to do, 0: done, -1 with errno set: ECANCELED, ENOSPC,
 * ... */
int compact_step(struct compact *c, uint64_t *bytes);
/* After 0 from compact_step(); the index is the caller's. */
void compact_take(struct compact *c, struct compacted *result);
/* Whatever was written and not taken is removed, but for a log that is
 * complete, and does no harm. NULL is fine. */
void compact_free(struct compact *c);

#endif
