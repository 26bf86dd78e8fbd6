/*
 * files.h - warns of journal files whose entries the reading of boots would miss.
 *
 * journalctl succeeds although it cannot open a file, and names every such file only
 * in its debug messages.
 */
#ifndef ADD_JOURNAL_FILES_H
#define ADD_JOURNAL_FILES_H

#include "bk-add/bk-journal/read/outline.h"

struct journal_files {
	/* The caller sets these members. The times are in nanoseconds. */
	const char *log;
	/* A file that has not changed since this time was read or reported. */
	int64_t stored_until;
	/* A file that was created before this time has been examined. */
	int64_t known_until;

	uint64_t *reported; /* The inodes that warnings have named. */
	size_t nreported;
	/* Whether a check has seen any debug message, and one about an opened file. */
	bool has_messages, has_opened;
	/* True if the whole journal of the system or of a user is unreadable. */
	bool has_private;
	bool
	    has_several_writers; /* True once two boots have run at the same time. */
	bool has_failure; /* True if this check cannot open another file. */
	bool reports;     /* True if such a file causes a warning. */
};

/* Warn once of each file that cannot be opened, or that has arrived after its boot was
 * finished in `p`. This blocks. */
enum bk_status journal_files_check(struct journal_files *f,
    struct journalctl *c, const struct outline *o,
    const struct bk_journal_position *p);
/* Return whether two boots have written to the journal at the same time. */
bool journal_files_have_several_writers(const struct outline *o);
void journal_files_fini(struct journal_files *f);

#endif
