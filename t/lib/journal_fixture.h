/*
 * journal_fixture.h - a journal in a directory of its own, and what it said:
 * shared by the journal's unit tests. What cannot go on ends the test.
 */
#ifndef T_JOURNAL_FIXTURE_H
#define T_JOURNAL_FIXTURE_H

#include "bk-bookied/journal/journal.h"
#include "bk-bookied/journal/segment.h"

#include <limits.h>

enum { FIXTURE_DIRS = 3 };

struct journal_fixture {
	struct bk_loop *loop;
	char dirs[FIXTURE_DIRS][PATH_MAX];
	const char *dir_list[FIXTURE_DIRS];
	struct journal_config config; /* one directory, 64 KiB segments */

	/* After journal_fixture_open(). */
	enum bk_status status;
	const char *why;
	struct journal_found found;
	struct journal *journal;
	char **replayed; /* "KIND:first 40 bytes" */
	size_t nreplayed;

	/* Events since then. */
	bool event;
	uint64_t synced;
	int failures;
	int rooms;
};

/* Makes the directories under $TMPDIR; removed by _fini. */
void journal_fixture_init(struct journal_fixture *f);
void journal_fixture_fini(struct journal_fixture *f);
/* An empty directory in place of each. */
void journal_fixture_clear(struct journal_fixture *f);

/* Open, keeping what is replayed; f->status. */
enum bk_status journal_fixture_open(struct journal_fixture *f);
/* Close; its result. */
int journal_fixture_close(struct journal_fixture *f);

/* Append a text padded with its last byte to len bytes; the position or 0. */
uint64_t journal_fixture_put(struct journal_fixture *f, const char *text,
    size_t len);
/* The same, again and again until it is taken, then wait for its sync. */
uint64_t journal_fixture_add(struct journal_fixture *f, const char *text,
    size_t len);
/* End a turn and run the loop until the position is synced; false after
 * failed(), or 30 s. */
bool journal_fixture_wait(struct journal_fixture *f, uint64_t position);

#endif
