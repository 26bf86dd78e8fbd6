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
	/*
	 * The default configuration has one directory and segments of 64 KiB.
	 */
	struct journal_config config;

	/* The results of journal_fixture_open(). */
	enum bk_status status;
	const char *why;
	struct journal_replay_info found;
	struct journal *journal;
	/*
	 * One string per replayed record: its kind, a colon and its first 40
	 * bytes.
	 */
	char **replayed;
	size_t nreplayed;

	/* What the journal's callbacks have reported since it was opened. */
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

/*
 * Append `text` to the journal, padded to `len` bytes by repeating its last
 * byte. Return the record's journal position, or 0 on failure.
 */
uint64_t journal_fixture_put(struct journal_fixture *f, const char *text,
    size_t len);
/* Like journal_fixture_put(), but retry on EAGAIN and wait for the sync. */
uint64_t journal_fixture_add(struct journal_fixture *f, const char *text,
    size_t len);
/* Submit the open batch and run the loop until position is durable. Return
 * false if the journal fails or 30 seconds pass. */
bool journal_fixture_wait(struct journal_fixture *f, uint64_t position);

#endif
