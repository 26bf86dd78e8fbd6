/*
 * quorum.h - the quorum arithmetic of BookKeeper's replication protocol.
 *
 * A ledger is stored on an ensemble of E bookies, numbered by position from 0.
 * Each entry is sent to Qw consecutive positions, its write set, and is
 * acknowledged once Qa of them have stored it. A set of positions is
 * represented as a bit mask.
 *
 * The functions keep no state and do no I/O. Except for bk_quorum_valid(), they
 * require a valid struct bk_quorum.
 */
#ifndef BK_QUORUM_H
#define BK_QUORUM_H

#include <stddef.h>
#include <stdint.h>

/* The ensemble size (E), write quorum (Qw) and ack quorum (Qa) of a ledger. */
struct bk_quorum {
	int ensemble_size;
	int write_quorum;
	int ack_quorum;
};

/* Return whether 64 >= ensemble_size >= write_quorum >= ack_quorum >= 1. */
bool bk_quorum_valid(const struct bk_quorum *q);
/* Return the ensemble position of replica `i` of an entry, which is (entry_id +
 * i) mod ensemble_size. `i` must be less than write_quorum. */
int bk_quorum_position(const struct bk_quorum *q, int64_t entry_id, int i);
/* Return a bit mask of the ensemble positions that an entry is sent to. */
uint64_t bk_quorum_write_set(const struct bk_quorum *q, int64_t entry_id);
/* Return whether the bookies in the bit mask `positions`, which have stored an
 * entry, form an ack quorum. */
bool bk_quorum_acked(const struct bk_quorum *q, uint64_t positions);
/* Return whether every possible ack quorum includes a bookie from the bit mask
 * `known`. If so, fencing the bookies in `known` is enough to stop the writer
 * from getting another entry acknowledged. */
bool bk_quorum_covered(const struct bk_quorum *q, uint64_t known);

/* What ledger recovery concludes from its reads of one entry. */
enum bk_verdict {
	BK_VERDICT_PENDING, /* more responses are needed */
	BK_VERDICT_PRESENT, /* a replica returned the entry */
	/* so many replicas lack the entry that it cannot have been
	 * acknowledged */
	BK_VERDICT_ABSENT,
	/* All reads have finished, but so many failed that it is unknown
	 * whether the entry exists. */
	BK_VERDICT_UNDECIDED
};

/* Decide whether an entry exists during ledger recovery. `positive` counts the
 * replicas that returned the entry, and `negative` those that reported it
 * missing. `responded` counts all finished reads, including failed ones. */
enum bk_verdict bk_quorum_verdict(const struct bk_quorum *q, int positive,
    int negative, int responded);

/* Return the first or the last entry in [from, to] that is sent to the bookie
 * at `position` of the ensemble, or -1 if there is none. */
int64_t bk_quorum_first_on(const struct bk_quorum *q, int position,
    int64_t from, int64_t to);
int64_t bk_quorum_last_on(const struct bk_quorum *q, int position, int64_t from,
    int64_t to);

/* Choose up to `n` distinct candidates at random, skipping those in `exclude`.
 * random(arg, bound) must return a number below `bound`. Store the indices of
 * the chosen candidates in `out` and return their number. */
size_t bk_ensemble_choose(const char *const *candidates, size_t count,
    const char *const *exclude, size_t nexclude, size_t n,
    uint64_t (*random)(void *arg, uint64_t bound), void *arg, size_t *out);

#endif
