/*
 * inspect.h - implements --inspect, which prints the contents of a bookie's
 * files without modifying them. It is safe while the bookie runs, because entry
 * logs and index files are immutable and journal batches are only appended.
 */
#ifndef BOOKIE_INSPECT_H
#define BOOKIE_INSPECT_H

#include "bk-bookied/conf/paths.h"
#include "bk-bookied/offline/row.h"

struct inspect {
	/* The bookie's directories, which --inspect --live searches for index
	 * files. */
	const struct paths *paths;
	struct row *row;
	/* Print only the extents that an index file refers to. */
	bool live;
};

/* List all of the bookie's files, or print one file. Return the exit status,
 * which is 1 if the file is damaged. */
int inspect_all(const struct inspect *i);
int inspect_file(const struct inspect *i, const char *path);

/* Print the contents of one entry log, index file or journal segment in `dir`.
 * Return the exit status, which is 1 if the file is damaged. */
int inspect_log(const struct inspect *i, const char *dir, uint32_t number);
int inspect_index(const struct inspect *i, const char *dir, uint32_t low,
    uint32_t high);
int inspect_journal(const struct inspect *i, const char *dir, uint64_t epoch);

#endif
