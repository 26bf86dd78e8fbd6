/*
 * scrub.h - reads part of an entry log or index file and verifies its
 * checksums. Any thread may do this.
 */
#ifndef BOOKIE_SCRUB_H
#define BOOKIE_SCRUB_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/table/tombstones.h"

#include <stdbool.h>

/* The maximum number of damaged ledger ranges that one call reports. */
#define SCRUB_FOUND 64

struct scrub {
	const struct fileset *set;
	struct logs *logs;
	const struct tombstones *tombstones;
	struct pause pause;
	uint32_t log;             /* The log to check, if file is NULL. */
	bool is_preserved;        /* The index may lack extents of that log. */
	const struct index *file; /* The index file to check, or NULL. */
	uint64_t offset;          /* Where to resume; updated by each call. */
	/* Results of the last call. */
	uint64_t bytes; /* Bytes read. */
	struct index_damage found[SCRUB_FOUND];
	size_t nfound; /* Elements used in found. */
	/* Damaged locations, even if no ledger is affected. */
	uint64_t ndamaged;
};

/* Check about the given number of bytes. Return 1 if more of the file remains,
 * or 0 if it is finished or was removed. Damage is logged and is not an error.
 * Return -1 with errno set if the job is cancelled or lacks resources. */
int scrub_part(struct scrub *s, uint64_t bytes);

#endif
