/*
 * merge.h - merges several index files into one. The result omits extents that
 * are superseded, belong to deleted ledgers or are in replaced logs. Entry logs
 * are not modified.
 */
#ifndef BOOKIE_MERGE_H
#define BOOKIE_MERGE_H

#include "bk-bookied/files/index.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/jobs/pause.h"
#include "bk-bookied/table/tombstones.h"

struct merge {
	/* The index files to merge, newest first. They must be adjacent in the
	 * list of all index files. */
	struct index *const *files;
	size_t n;
	const char *dir; /* Directory for the new file. */
	struct logs *logs;
	const struct tombstones *tombstones;
	bool is_oldest; /* The inputs include the oldest index file. */
};

/* Merge the files; any thread may call this. Return the new, durable file, or
 * NULL with errno set. */
struct index *merge_files(const struct merge *m, struct pause pause);

#endif
