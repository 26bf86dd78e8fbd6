/* id_set.h - a set of ids from 1 to INT64_MAX, stored as sorted ranges. */
#ifndef BK_ID_SET_H
#define BK_ID_SET_H

#include "base/buf.h"

#define BK_ID_SET_MAX ((uint64_t)INT64_MAX)

struct bk_id_range {
	uint64_t first, last;
};

/* A zeroed set is empty. Its ranges neither overlap nor touch. */
struct bk_id_set {
	struct bk_id_range *ranges;
	size_t n, size;
};

/* Free the ranges, which leaves an empty set. */
void bk_id_set_fini(struct bk_id_set *s);
/* Add a range that is not empty. Return 0, or -1 when out of memory. */
int bk_id_set_add(struct bk_id_set *s, struct bk_id_range r);
/* Remove an id if the set has it. Return 0, or -1 when out of memory. */
int bk_id_set_remove(struct bk_id_set *s, uint64_t id);
/* Remove the ids up to and including `last`. */
void bk_id_set_trim(struct bk_id_set *s, uint64_t last);
/* Return the first range that ends at or after `id`, or NULL. */
const struct bk_id_range *bk_id_set_from(const struct bk_id_set *s,
    uint64_t id);
bool bk_id_set_has(const struct bk_id_set *s, uint64_t id);
/* Return how many ids of the set are in `r`. */
uint64_t bk_id_set_count(const struct bk_id_set *s, struct bk_id_range r);

/* An encoded list has the first and last id of each range, as varints. Its ranges ascend
 * and do not overlap. The next two functions return 0, or -1 when out of memory. */
int bk_id_range_put(struct bk_buf *list, struct bk_id_range r);
int bk_id_set_add_list(struct bk_id_set *s, struct bk_bytes list);
/* Decode the range after *r, which must be zeroed at first. Return false at the end of
 * the list. A malformed list also sets list->failed. */
bool bk_id_range_next(struct bk_cursor *list, struct bk_id_range *r);

#endif
