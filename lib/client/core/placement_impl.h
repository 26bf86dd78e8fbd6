/* placement_impl.h - the functions that placement.c shares with placement_repair.c. */
#ifndef BK_PLACEMENT_IMPL_H
#define BK_PLACEMENT_IMPL_H

#include "client/core/placement.h"

#define BK_CANDIDATES_MAX 1024

struct bk_candidate_list {
	const char *ids[BK_CANDIDATES_MAX];
	size_t n;
};

/* Return the record of the bookie's last failure, or NULL. */
struct bk_recent_failure *bk_placement_failure(struct bk_client *c,
    const char *id);
void bk_placement_list_writable(const struct bk_client *c,
    struct bk_candidate_list *l);
/* Return whether racks or machines can make one bookie of `l` a better member of `s` than
 * another. */
bool bk_placement_domains_matter(const struct bk_spread *s,
    const struct bk_candidate_list *l);
/* Choose by free space among those bookies of `l` that give `s` the lowest cost at this
 * position. Return NULL if `l` is empty. */
const char *bk_placement_choose_best(const struct bk_spread *s, int position,
    const struct bk_candidate_list *l);

#endif
