/* counters.h - a hash table from small positive integers to counters. */
#ifndef READ_COUNTERS_H
#define READ_COUNTERS_H

#include <stdint.h>

struct counter {
	int32_t key; /* 0 in a free slot. */
	int64_t count;
};

/* A zeroed table is empty. */
struct counters {
	struct counter *slots;
	uint32_t n, nslots;
};

void counters_add(struct counters *c, int32_t key, int64_t amount);
/* Like counters_add(), for each counter of an unsorted table. */
void counters_join(struct counters *c, const struct counters *other);
/* Moves the counters to the first c->n slots, ordered by key. Nothing may be added later. */
void counters_sort(struct counters *c);
void counters_fini(struct counters *c);

#endif
