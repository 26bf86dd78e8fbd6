/*
 * pick.h - which bookies to take for a new ensemble or as a spare: writable
 * ones at random, those that failed lately last (client-protocol.md 1.5, 6.2).
 * Private to lib/client.
 */
#ifndef BK_PICK_H
#define BK_PICK_H

#include "client/core/client.h"
#include "quorum/quorum.h"

/*
 * Where bookies say which rack they are in, and there are several: each from a
 * rack that no other member of the ensemble is in, as far as there are such;
 * else from another rack than the one chosen before it (metadata.md 6.3, 6.4).
 * Members that are gone or failed lately take no rack.
 *
 * Pick up to n distinct writable bookies, none of them in exclude, into out;
 * returns how many. The names are valid until the loop turns. A bookie that
 * failed within the last second is not picked at all when spare is true: two
 * dead ones must not take turns.
 */
size_t bk_pick(struct bk_client *c, const char *const *exclude, size_t nexclude,
    size_t n, bool spare, const char **out);

/* BK_OK; or ENOTENOUGH when fewer than n bookies are writable, and the client's
 * needed and writable tell how many. */
enum bk_status bk_pick_enough(struct bk_client *c, int n);

/* One that is in none of members' places, in another rack than the one of
 * member; NULL: there is none, or no rack is told. */
const char *bk_pick_elsewhere(struct bk_client *c, const char *member,
    const char *const *members, size_t n);
/* Positions of an ensemble that should be elsewhere, and could: else all copies
 * of some entries are in one rack. */
uint64_t bk_pick_misplaced(struct bk_client *c, const struct bk_quorum *q,
    const char *const *members);

/* Remember that a bookie failed just now. */
void bk_pick_shun(struct bk_client *c, const char *id);
/* It works after all. */
void bk_pick_pardon(struct bk_client *c, const char *id);

#endif
