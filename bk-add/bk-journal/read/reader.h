/*
 * reader.h - prints spans of one boot through one journalctl process.
 *
 * Spans with sound indexes can share a process, which applies the filters. Any other
 * span is printed whole from a sequence number, and filter.h applies the matches.
 */
#ifndef ADD_JOURNAL_READER_H
#define ADD_JOURNAL_READER_H

#include "bk-add/bk-journal/filter.h"
#include "bk-add/bk-journal/read/outline.h"

struct span_reader {
	const struct span *span;
	struct table table;
	uint64_t row; /* The row of `next`, while the state is UNSTARTED. */
	/* The list of readers whose spans this one also prints. They count as ENDED. */
	struct span_reader *shared;
	struct journalctl child;
	/* Damage can mislead a seek, so the first line must confirm it. */
	enum { UNSTARTED, SEEKING, PRINTING, HAS_ENTRY, ENDED } state;
	/* The next entry. Before HAS_ENTRY, no entry that is to come precedes it. */
	struct stamp next;
	struct stamp first, last; /* The range of entries to read. */
	bool uses_indexes;
	uint64_t checked; /* child.reads at the last check for a vacuum. */
};

/* Make progress towards HAS_ENTRY, in which `next` is the next line of `child`, or
 * towards ENDED. The result is then BK_INPUT_ITEM. */
enum bk_input_result reader_step(struct span_reader *r, struct outline *o,
    struct filter *f);
/* Stop the process and close the files. Return BK_INPUT_ITEM. */
enum bk_input_result reader_end(struct span_reader *r);

#endif
