/*
 * placement_weight.h - chooses bookies at random, in favour of free space.
 *
 * A bookie's weight is the free space that it advertises, but at most twice the
 * average of the other writable bookies. The limit keeps one empty bookie from
 * receiving all writes. A bookie that advertises nothing, such as Apache's, has
 * the average weight.
 */
#ifndef BK_PLACEMENT_WEIGHT_H
#define BK_PLACEMENT_WEIGHT_H

#include "client/core/client.h"

struct bk_weights {
	struct bk_client *client;
	size_t count;     /* the number of writable bookies */
	uint64_t average; /* their average free space, or 0 if none is known */
};

/* Compute the weights of the writable bookies in `ids`. They are valid until
 * control returns to the event loop. */
void bk_weights_init(struct bk_weights *w, struct bk_client *c,
    const char *const *ids, size_t count);
/* Choose up to `n` distinct bookies of `ids` that are not in `exclude`. Store their
 * indexes in `out` and return their number. */
size_t bk_weights_choose(const struct bk_weights *w, const char *const *ids,
    size_t count, const char *const *exclude, size_t nexclude, size_t n,
    size_t *out);

#endif
