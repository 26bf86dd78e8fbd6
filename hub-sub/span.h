/*
 * span.h - finds the position at which -n begins, among ids that may have gaps.
 *
 * A hub may delete the finished messages between unfinished jobs. It lists those ids,
 * and a durable subscription skips all of them. A temporary subscription also
 * gets the ones that are not deleted yet, so it must scan them to find the real gaps.
 */
#ifndef SUB_SPAN_H
#define SUB_SPAN_H

#include "hub-sub/conf/options.h"
#include "wire/hedwig/hedwig.h"

struct span {
	/* The ids above `before`, up to and including `last`. */
	uint64_t before, last;
	struct bk_buf gaps; /* varints: the first and last id of each gap */
	/* A scan has reached the id `scanned`, and ends at `scan_end`. */
	uint64_t scanned, scan_end;
};

/* Create a span from the response to a seek to the oldest message. Return NULL when
 * out of memory. */
struct span *span_new(const struct bk_hub_response *response);
/* Free a span, which may be NULL. */
void span_free(struct span *s);
/* Return the id after which -n begins. */
uint64_t span_position(const struct span *s, const struct options *o);
/* Forget the gaps and return true if a scan could change the position. The caller
 * must then pass the messages after s->scanned to span_add() until the scan ends. */
bool span_begin_scan(struct span *s, const struct options *o);
/* Record that `id` is the next message that exists. Return 0, or -1 when out of
 * memory. */
int span_add(struct span *s, uint64_t id);
/* Like span_add(), but record that no further message up to `last` exists. */
int span_skip(struct span *s, uint64_t last);

#endif
