/* subtotal.h - counts the entries of --tally and --stats in the search threads. */
#ifndef READ_SUBTOTAL_H
#define READ_SUBTOTAL_H

#include "bk-read/print/tally.h"

/* The counts of consecutive entries, none of which needs a warning of its own. */
struct subtotal {
	struct tally tally;
	int64_t nentries, nbytes; /* The matches, and their payloads. */
};

/* The state of one thread. */
struct subtotals;

/* Returns whether the options let the threads count. */
bool subtotals_apply(const struct options *o);
/* Returns a sieve whose counts are subtotals, or NULL when out of memory. The caller frees
 * *state after the sieve. */
struct bk_sieve *subtotals_sieve(struct run *run, struct subtotals **state);
void subtotals_free(void *state); /* Accepts NULL. */

#endif
