/*
 * placement.h - chooses the bookies of a new ensemble and the replacements for
 * failed ones.
 *
 * Bookies that failed in the last minute are chosen last. Among the other writable
 * bookies, each new member is one that spreads the entries best over racks, and then over
 * machines (spread.h). The remaining choice is random, and favours free space
 * (placement_weight.h). These rules are preferences, so they never make a choice fail.
 */
#ifndef BK_PLACEMENT_H
#define BK_PLACEMENT_H

#include "client/core/spread.h"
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

/* Likewise, choose up to `size` bookies for a new ledger, in the order of its ensemble. */
size_t bk_placement_new_ensemble(struct bk_client *c, int size,
    int write_quorum, const char **out);
/* Likewise, choose spares for the positions of `s` in the bit mask `positions`, from the
 * lowest one. `exclude` must contain the members. */
size_t bk_placement_replace(const struct bk_spread *s, uint64_t positions,
    const char *const *exclude, size_t nexclude, const char **out);

/* An ensemble position for which a repair seeks a bookie. */
struct bk_vacancy {
	struct bk_spread spread;
	int position;
	/* With more than BK_ENSEMBLE_MAX excluded bookies, no spare is found. */
	const char *excluded[3 * BK_ENSEMBLE_MAX];
	size_t nexcluded;
};

/* Start with the members of `s` excluded. */
void bk_vacancy_init(struct bk_vacancy *v, const struct bk_spread *s,
    int position);
/* Return a spare, or NULL. */
const char *bk_placement_fill(const struct bk_vacancy *v);
/*
 * Choose a spare, and return the number of ids stored in `out`. The second is a bookie
 * that would serve as well. Even a slow bookie is preferred to one that would leave all
 * copies of an entry in one rack or on one machine.
 */
size_t bk_placement_choose_spare(const struct bk_vacancy *v,
    const char *out[2]);

/* Return BK_OK if at least n bookies are writable. Otherwise return ENOTENOUGH,
 * and store the required and actual numbers in c->needed and c->writable for
 * the error message. */
enum bk_status bk_placement_check_writable(struct bk_client *c, int n);

/* Return whether the bookie is registered as writable. */
bool bk_placement_is_writable(struct bk_client *c, const char *id);

/* Return a bit mask of the members that should be replaced, because all copies of some
 * entries are in one rack, or on one machine. It is empty if no bookie would help. */
uint64_t bk_placement_rack_moves(const struct bk_spread *s);
uint64_t bk_placement_machine_moves(const struct bk_spread *s);
/* Return the replacement for such a member, or NULL. A slow bookie is chosen last. */
const char *bk_placement_other_rack(const struct bk_vacancy *v);
const char *bk_placement_other_machine(const struct bk_vacancy *v);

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
 * chosen as a spare at once if there is no other. */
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
