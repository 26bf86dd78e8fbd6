/*
 * inspect.h - bk-bookied --inspect: what is in a bookie's files, read without
 * touching them. Also while the bookie runs: files of entries and index files
 * never change, and of the journal what is written is there.
 */
#ifndef BOOKIE_INSPECT_H
#define BOOKIE_INSPECT_H

#include "bk-bookied/conf/place.h"
#include "bk-bookied/offline/row.h"

#include <stdbool.h>

struct inspect {
	const struct place *place; /* whose index tells what is live */
	struct row *row;
	bool live; /* of a log only what the index needs */
};

/* All files of the bookie, or one: exit status; 1 if it is damaged. */
int inspect_all(const struct inspect *i);
int inspect_file(const struct inspect *i, const char *path);

/* One kind each: the file is name in dir. */
int inspect_log(const struct inspect *i, const char *dir, uint32_t number);
int inspect_index(const struct inspect *i, const char *dir, uint32_t low,
    uint32_t high);
int inspect_journal(const struct inspect *i, const char *dir, uint64_t epoch);

#endif
