/*
 * span.h - finds the position at which -n begins, among ids that may have gaps.
 *
 * A hub may delete the finished messages between unfinished jobs. It lists those ids,
 * and a durable subscription skips all of them. A temporary subscription also
 * gets the ones that are not deleted yet, but no job that was requeued for another
 * subscription. It therefore scans ever larger parts of the topic, from the end at which
 * -n counts, until it has seen enough messages. The span is then the current part.
 */
#ifndef SUB_SPAN_H
#define SUB_SPAN_H

#include "hub-sub/conf/options.h"
#include "wire/hedwig/hedwig.h"

struct span {
	/* The ids above `before`, up to and including `last`. */
	uint64_t before, last;
	struct bk_buf gaps; /* varints: the first and last id of each gap */

	uint64_t topic_before, topic_last; /* the limits of all parts */
	uint64_t counted; /* the messages in the earlier parts */
	uint64_t known;   /* `gaps` is complete up to this id */
	/* The part's scan has reached the id `scanned`, and ends at `scan_end`. */
	uint64_t scanned, scan_end;
};

/* An iterator over the gaps. `first` and `last` are those of the current gap. */
struct span_gap {
	struct bk_cursor cursor;
	uint64_t first, last;
};

/* Create a span from the response to a seek to the oldest message. The response to a
 * position query gives the span of the backlog. */
struct span *span_new(const struct bk_hub_response *response);
/* Free a span, which may be NULL. */
void span_free(struct span *s);
/* Return an iterator that is before the first gap. */
struct span_gap span_gaps(const struct span *s);
/* Return whether `id` is in no gap. The calls with one iterator need ascending ids. */
bool span_has(const struct span *s, struct span_gap *g, uint64_t id);
/* Count the messages above the id `after`, up to and including `last`. */
uint64_t span_count(const struct span *s, uint64_t after, uint64_t last);
/* Return the id after which -n begins. */
uint64_t span_position(const struct span *s, const struct options *o);
/* Select the first or the next part, or return false if the position is known. The caller
 * must pass the ids after s->before to span_add() until the part's scan ends. */
bool span_begin_scan(struct span *s, const struct options *o);
bool span_next_scan(struct span *s, const struct options *o);
/* Record that the scan has reached `id`, and whether that is a message that counts. */
void span_add(struct span *s, uint64_t id, bool counts);

#endif
