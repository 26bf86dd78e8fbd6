/*
 * scrub.h - part of a log or an index file read and checked, on any thread.
 */
#ifndef BOOKIE_SCRUB_H
#define BOOKIE_SCRUB_H

#include "bk-bookied/files/fileset.h"
#include "bk-bookied/files/logs.h"

#include <stdbool.h>

/* What was found: ledgers that a damaged place is about. */
#define SCRUB_FOUND 64

struct scrub {
	const struct fileset *set;
	struct logs *logs;
	bool (*pause)(void *arg); /* as for merge_files() */
	void *arg;
	uint32_t log;             /* the file: a log, */
	const struct index *file; /* or one of the set, if not NULL */
	uint64_t offset;          /* where to go on; moves on */
	/* Results. */
	uint64_t bytes; /* that were read */
	struct index_damage found[SCRUB_FOUND];
	size_t nfound;     /* of those; */
	uint64_t ndamaged; /* places, also those of no ledger */
};

/* Go on for about so many bytes: 1 if there is more of the file, 0 if not, or
 * it is gone; -1 with errno set: ECANCELED, or lack of something. Damage is
 * logged, and no error. */
int scrub_part(struct scrub *s, uint64_t bytes);

#endif
