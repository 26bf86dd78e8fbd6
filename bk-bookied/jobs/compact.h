/*
 * compact.h - copies the live data of several entry logs to one new log, sorted
 * by ledger, so that the old logs can be removed. The work runs in steps on the
 * writer thread.
 *
 * The new log and its index both list the logs that they replace. Once both
 * files are durable, the old logs may be removed at any time. Until then the
 * old logs stay valid, and the new log only duplicates their contents.
 *
 * A log is kept if it has damaged entries that are still needed and have not been
 * repaired. The other logs are still replaced.
 */
#ifndef BOOKIE_COMPACT_H
#define BOOKIE_COMPACT_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/table/tombstones.h"
#include "client/core/runs.h"

#include <stddef.h>
#include <stdint.h>

/* The maximum number of input logs of one compaction. */
#define COMPACT_LOGS 64

struct compact;

struct compact_config {
	const struct fileset *set;
	struct logs *logs;
	const struct tombstones *tombstones;
	const uint32_t *old; /* Input logs, in ascending order. */
	size_t nold;
	const char *dir; /* Directory for the new log. */
	/*
	 * Number of the new entry log. Reads prefer the log with the highest
	 * number. This number must therefore be higher than that of every log
	 * indexed by `set`, and lower than the log number of every unflushed
	 * memtable.
	 */
	uint32_t number;
	/* Compress the extents that are built by merging small ones. */
	bool compresses;
	bool recompresses; /* See packer.h. */
	/* The logs were chosen only for their damage, so it is no error if they are kept. */
	bool is_trial;
	struct pause pause;
};

/* The result of a compaction. */
struct compacted {
	/* The index file of the new entry log, or NULL if the compaction
	 * replaced no log. */
	struct index *index;
	uint64_t log_bytes; /* Size of the new log. */
	uint64_t encoded;   /* The part of it that was not copied unchanged. */
	uint32_t replaced[COMPACT_LOGS];
	size_t nreplaced;
	/* Numbers of the input logs that were not replaced because they are
	 * damaged. */
	uint32_t bad[COMPACT_LOGS];
	size_t nbad;
	/* An index page is damaged; `damage` holds the affected ledgers. */
	bool is_damaged;
	struct index_damage damage;
	/* The ledgers that must enter limbo before the logs are replaced; see
	 * lookup_is_repaired(). The ids are valid until compact_free(). */
	struct bk_runs unverified;
};

/* Create a compaction. Everything that `config` points to must outlive it.
 * Return NULL with errno set on failure. */
struct compact *compact_new(const struct compact_config *config);
/* Continue the compaction for about *bytes bytes of I/O, and store the actual
 * amount in *bytes. Return 1 if more remains, 0 when finished, or -1 with errno
 * set (for example ECANCELED or ENOSPC). */
int compact_step(struct compact *c, uint64_t *bytes);
/* Store the compaction's result in *result, after compact_step() has returned
 * 0. The caller then owns result->index. */
void compact_take(struct compact *c, struct compacted *result);
/* Free c, which may be NULL, and remove its unfinished files. If the output log
 * is already complete, it stays on disk; it only duplicates entries of the
 * input logs. */
void compact_free(struct compact *c);

#endif
