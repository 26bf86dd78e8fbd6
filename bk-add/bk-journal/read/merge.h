/*
 * merge.h - reads the entries of one boot from all files, in the order of their times.
 *
 * -F takes entries from the tail while they are exactly the next rows of the tables.
 * Otherwise readers search the files. Each starts only when its first entry is due.
 */
#ifndef ADD_JOURNAL_MERGE_H
#define ADD_JOURNAL_MERGE_H

#include "bk-add/bk-journal/read/reader.h"
#include "bk-add/bk-journal/read/tail.h"

struct merge {
	/* The caller sets these members. `parent` is the model for the processes, and
	 * records their failures. */
	struct journalctl *parent;
	struct outline *outline;
	struct tail *tail;

	/* One reader for each span that has entries to read. */
	struct span_reader *readers;
	size_t n;
	struct stamp last;
	uint64_t fingerprint; /* That of the outline at the start. */
	/* Whether the search waits for the tail, whether the tail can replace it, and
	 * whether the wait has timed out. */
	bool waits, follows, has_timed_out;
	int64_t silent_since; /* When the tail ran out of entries, or 0. */
};

/* Prepare to read the boot of `last` up to that entry. If `from` is in the same boot,
 * start at the first entry that has its time, or after `reached`, the end of the last
 * complete merge, if that entry is stored or omitted. */
void merge_start(struct merge *m, const struct stamp *from,
    const struct stamp *reached, const struct stamp *last);
/* Find the next entry that passes the filter. It is the next line of *source, which the
 * caller must consume before it calls this again. The result is also BK_INPUT_END if the
 * outline has become stale. After BK_INPUT_WAIT, -F must also poll this function. */
enum bk_input_result merge_next(struct merge *m, struct journalctl **source,
    struct stamp *entry);
void merge_stop(struct merge *m);

#endif
