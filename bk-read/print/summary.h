/* summary.h - the sum, extremes and percentiles of some numbers, in bounded memory. */
#ifndef READ_SUMMARY_H
#define READ_SUMMARY_H

#include "bk-read/print/counters.h"
#include "bk-read/print/decimal.h"

enum figure {
	FIGURE_SUM,
	FIGURE_MIN,
	FIGURE_MEAN,
	FIGURE_P50,
	FIGURE_P90,
	FIGURE_P99,
	FIGURE_MAX,
	FIGURES
};

/* A zeroed summary is empty. */
struct summary {
	int64_t count;
	/* The sum, in groups of digits without carries. */
	struct counters limbs;
	/* How often each rounded value has occurred. */
	struct counters buckets;
	struct number min, max; /* Their digits are allocated. */
};

/* Returns whether the number's length and exponent are within the limits of a summary. */
bool summary_accepts(const struct number *n);
/* Adds an accepted number. */
void summary_add(struct summary *s, const struct number *n);
/* Like summary_add(), for all numbers of a summary that is neither empty nor finished. */
void summary_join(struct summary *s, const struct summary *other);
/* Returns about how many bytes the summary and its allocations take. */
size_t summary_size(const struct summary *s);
/* Prepares for summary_figure(). No number may be added later. */
void summary_finish(struct summary *s);
/* Computes a figure of a finished summary. An empty one has only a sum, so the result is
 * false for its other figures. */
bool summary_figure(const struct summary *s, enum figure figure,
    struct decimal *d);
void summary_fini(struct summary *s);

#endif
