/*
 * journal_fixture.h - a journal in temporary directories, for unit tests. A
 * failure to set it up ends the test.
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
	/* Initially 1 directory, 64 KiB segments. */
	struct journal_config config;

	/* The results of journal_fixture_open(). */
	enum bk_status status;
	const char *why;
	struct journal_replay_info found;
	struct journal *journal;
	char **replayed; /* Each is "KIND:first 40 bytes". */
	size_t nreplayed;

	/* The events since the journal was opened. */
	bool event;
	uint64_t synced;
	int failures;
	int rooms;
};

/* Create the directories under $TMPDIR. journal_fixture_fini() removes them. */
void journal_fixture_init(struct journal_fixture *f);
void journal_fixture_fini(struct journal_fixture *f);
/* Delete all files in the directories. */
void journal_fixture_clear(struct journal_fixture *f);

/* Open the journal, record what it replays and return f->status. */
enum bk_status journal_fixture_open(struct journal_fixture *f);
/* Close the journal, and return the result of journal_close(). */
int journal_fixture_close(struct journal_fixture *f);

/* Append text, padded to len bytes with its last byte. Return the position or
 * 0. */
uint64_t journal_fixture_put(struct journal_fixture *f, const char *text,
    size_t len);
/* Like journal_fixture_put(), but retry on EAGAIN and wait for the sync. */
uint64_t journal_fixture_add(struct journal_fixture *f, const char *text,
    size_t len);
/* Submit the open batch and run the loop until position is durable. Return
 * false if the journal fails or 30 seconds pass. */
bool journal_fixture_wait(struct journal_fixture *f, uint64_t position);

#endif
