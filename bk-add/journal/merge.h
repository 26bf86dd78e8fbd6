/*
 * merge.h - reads the entries of one boot from all files, in the order of their times.
 *
 * Each file is printed by a journalctl of its own, which starts at a sequence number.
 * That needs neither an index nor the wall clock. A process starts only when its first
 * entry is due, so few run at once. With -F, the process of a growing file stays for the
 * next rounds as its follower.
 */
#ifndef ADD_JOURNAL_MERGE_H
#define ADD_JOURNAL_MERGE_H

#include "bk-add/journal/filter.h"
#include "bk-add/journal/outline.h"

struct merge {
	/* The caller sets these members. `parent` is the model for the processes, and
	 * records their failures. */
	struct journalctl *parent;
	struct outline *outline;
	struct filter *filter;
	bool follows;

	/* One reader for each span that has entries to read. */
	struct span_reader *readers;
	size_t n;
	struct stamp last;
	uint64_t fingerprint; /* That of the outline at the start. */
};

/* Return whether the operands allow followers. */
bool merge_can_follow(const struct merge *m);
/* Prepare to read the boot of `last` up to that entry. If `from` is in the same boot,
 * start at the first entry that has its time, or after `reached`, the end of the last
 * complete merge, if all new entries have later times. Return false after a failure. */
bool merge_start(struct merge *m, const struct stamp *from,
    const struct stamp *reached, const struct stamp *last);
/* Find the next entry that passes the filter. It is the next line of *source, which the
 * caller must consume before it calls this again. The result is also BK_INPUT_END if the
 * outline has become stale. After BK_INPUT_WAIT, -F must also poll this function. */
enum bk_input_result merge_next(struct merge *m, struct journalctl **source,
    struct stamp *entry);
void merge_stop(struct merge *m);

#endif
