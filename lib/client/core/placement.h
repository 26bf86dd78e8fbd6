/*
 * placement.h - chooses the bookies of a new ensemble and the replacements for
 * failed ones.
 *
 * The choice is random among the writable bookies, and favours free space
 * (placement_weight.h). Bookies that failed in the
 * last minute are chosen last. If the bookies advertise more than one rack,
 * each new member comes from a rack that the ensemble does not use yet. If
 * there is no such rack, the new member comes from a different rack than the
 * previous member. A member that is unregistered or failed recently does not
 * count as using its rack. These rules are preferences, not guarantees.
 */
#ifndef BK_PLACEMENT_H
#define BK_PLACEMENT_H

#include "client/core/client.h"
#include "quorum/quorum.h"

/*
 * Choose up to `n` distinct writable bookies that are not in `exclude`. Store
 * their ids in `out` and return their number. The ids are valid until control
 * returns to the event loop. Pass true for `spare` when replacing a failed
 * bookie. Bookies that failed in the last second are then skipped, so that two
 * dead bookies do not keep replacing each other.
 */
size_t bk_placement_choose(struct bk_client *c, const char *const *exclude,
    size_t nexclude, size_t n, bool spare, const char **out);

/*
 * Choose a spare for an ensemble, and return the number of ids stored in `out`. The second
 * is a bookie that would serve as well. If the remaining `members` are all in one rack,
 * even a slow bookie in another rack is preferred to any in theirs.
 */
size_t bk_placement_choose_spare(struct bk_client *c,
    const char *const *members, size_t n, const char *out[2]);

/* Return BK_OK if at least n bookies are writable. Otherwise return ENOTENOUGH,
 * and store the required and actual numbers in c->needed and c->writable for
 * the error message. */
enum bk_status bk_placement_check_writable(struct bk_client *c, int n);

/* Return whether the bookie is registered as writable. */
bool bk_placement_is_writable(struct bk_client *c, const char *id);

/* Return a writable bookie that is not in `members` and is in a different rack
 * from the bookie `member`. Return NULL if there is none or the racks are
 * unknown. A slow bookie is chosen last. */
const char *bk_placement_other_rack(struct bk_client *c, const char *member,
    const char *const *members, size_t n);
/* Return a bit mask of the bookies in an ensemble that should be replaced,
 * because all replicas of some entries are in one rack. The mask is empty if no
 * bookie in another rack is available. */
uint64_t bk_placement_misplaced(struct bk_client *c, const struct bk_quorum *q,
    const char *const *members);

/* Record in `m` that the entries from id `first` on are stored on the ensemble
 * `bookies`. This appends a fragment, or updates the last fragment if it starts
 * at `first`. Return BK_OK, ENOMEM, or EBADMETA if the last fragment starts
 * after `first`. */
enum bk_status bk_placement_set_ensemble(struct bk_ledger_meta *m,
    int64_t first, const char *const *bookies);

/* Record that a bookie has just failed, so that it is chosen last for the next
 * minute. */
void bk_placement_mark_failed(struct bk_client *c, const char *id);
/* Like bk_placement_mark_failed(), for a bookie that is only slow or silent. It can be
 * chosen as a spare at once if there is no other, and still counts as using its rack. */
void bk_placement_mark_slow(struct bk_client *c, const char *id,
    bool is_silent);
/* Return whether such a failure is on record, however old it is. */
bool bk_placement_has_failed(struct bk_client *c, const char *id);
/* Forget a bookie's failure because it is responding again. */
void bk_placement_mark_healthy(struct bk_client *c, const char *id);

/* Record, or return, that the user has been told of a failed bookie's outage. A
 * log then warns once, and not for each of its ledgers. */
void bk_placement_set_reported(struct bk_client *c, const char *id);
bool bk_placement_was_reported(struct bk_client *c, const char *id);
/* Forget those reports for the bookies that are writable again. */
void bk_placement_end_outages(struct bk_client *c);

#endif
