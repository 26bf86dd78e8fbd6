/*
 * merge.h - prints the entries of several logs in time order (--merge).
 *
 * Each log's fiber offers its entries in log order. The merge queues them, and
 * always prints the oldest of the entries at the heads of the queues.
 */
#ifndef READ_MERGE_H
#define READ_MERGE_H

#include "bk-read/print/print.h"

/* The state of one source. Unless it has joined a merge, its entries pass through. */
struct merge_log {
	struct source *source;
	struct merged *merged; /* The log's queue, or NULL. */
	struct print_log print;
};

struct merge *merge_new(struct printer *printer);
/* Accepts NULL. */
void merge_free(struct merge *m);
/* Prints the queued entries that no other log can precede any more. */
void merge_print(struct merge *m);

/* Adds a log, so that the merge waits for its entries. */
void merge_join(struct merge *m, struct merge_log *in);
/* Sets how far the log's next read may read ahead. */
void merge_limit_read(struct merge_log *in, struct bk_read_options *options);
enum offer {
	OFFER_QUEUED,
	OFFER_DROPPED, /* The entry will not be printed. */
	/* The entry is queued. The caller pauses its read, and the merge
	 * resumes it. */
	OFFER_PAUSE,
	/* The caller must end its read, and read the entry again later. */
	OFFER_REFUSED,
};
enum offer merge_enqueue(struct merge_log *in, const struct bk_read_entry *e);

/* Queues or prints an entry of the current read. */
static inline enum offer
merge_offer(struct merge_log *in, const struct bk_read_entry *e)
{
	if (in->merged != NULL)
		return (merge_enqueue(in, e));
	return (print_in_turn(&in->print, e) ? OFFER_QUEUED : OFFER_PAUSE);
}

/* Like print_advance(), but the position takes effect after the log's queued entries. */
void merge_advance(struct merge_log *in, struct cursor cursor, bool save);
/* Makes the log's next entry begin a group of --context. */
void merge_begin_group(struct merge_log *in);
/* See print_drain(). */
void merge_drain(struct merge_log *in);

/* The functions below do nothing for a log that is not being merged. */

/* Notes that a search has skipped entries up to this time. */
void merge_skip(struct merge_log *in, int64_t time_ms);
/* Waits until the log's queued entries are printed, and removes the log. */
void merge_leave(struct merge_log *in);
/* These calls enclose each read of entries. The first waits until the read may
 * start. The second ends the read and frees the memory that it used. */
void merge_read_begin(struct merge_log *in);
void merge_read_end(struct merge_log *in);
/* These calls enclose each wait for new entries or for the end of an outage.
 * With -f or -F, the other logs are printed meanwhile. */
void merge_wait_begin(struct merge_log *in);
void merge_wait_end(struct merge_log *in);

#endif
