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

/* The maximum number of ledger id ranges that one scrub_part() call reports as
 * affected by damage. */
#define SCRUB_FOUND 64

struct scrub {
	const struct fileset *set;
	struct logs *logs;
	const struct tombstones *tombstones;
	struct pause pause;
	uint32_t log; /* The entry log to check, if `file` is NULL. */
	/* The log is known to be damaged, so its index may be incomplete. */
	bool is_preserved;
	const struct index *file; /* The index file to check, or NULL. */
	/* Position in the file at which the next scrub_part() resumes. */
	uint64_t offset;
	/* The remaining fields are the results of the last scrub_part(). */
	uint64_t bytes; /* Bytes read. */
	struct index_damage found[SCRUB_FOUND];
	size_t nfound; /* Number of elements in `found`. */
	/* Number of damaged locations found, including those that affect no
	 * ledger. */
	uint64_t ndamaged;
};

/* Verify about `bytes` more bytes of the file. Return 1 if more remains, or 0
 * if the file is finished or was removed. Damage is logged and is not an error.
 * Return -1 with errno set if the job is cancelled or lacks resources. */
int scrub_part(struct scrub *s, uint64_t bytes);

#endif
