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

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The ensemble size (E), write quorum (Qw) and ack quorum (Qa) of a ledger. */
struct bk_quorum {
	int ensemble_size;
	int write_quorum;
	int ack_quorum;
};

/* Return whether 64 >= E >= Qw >= Qa >= 1. */
bool bk_quorum_valid(const struct bk_quorum *q);
/* Return the position of replica i (0 <= i < Qw): (entry_id + i) mod E. */
int bk_quorum_position(const struct bk_quorum *q, int64_t entry_id, int i);
/* Return the positions that an entry is sent to. */
uint64_t bk_quorum_write_set(const struct bk_quorum *q, int64_t entry_id);
/* Return whether the positions that stored an entry form an ack quorum. */
bool bk_quorum_acked(const struct bk_quorum *q, uint64_t positions);
/* Return whether the positions in known intersect every possible ack quorum,
 * that is, whether each write set has fewer than Qa other positions. Once such
 * a set is fenced, the writer cannot get another entry acknowledged. */
bool bk_quorum_covered(const struct bk_quorum *q, uint64_t known);

/* What ledger recovery concludes from its reads of one entry. */
enum bk_verdict {
	BK_VERDICT_PENDING,  /* more responses are needed */
	BK_VERDICT_PRESENT,  /* a replica returned the entry */
	BK_VERDICT_ABSENT,   /* too many replicas lack it for an ack quorum */
	BK_VERDICT_UNDECIDED /* all replicas responded, but too many failed */
};

/* Decide from the number of replicas that returned the entry (positive), that
 * reported it missing (negative), and whose read has ended in any way
 * (responded). */
enum bk_verdict bk_quorum_verdict(const struct bk_quorum *q, int positive,
    int negative, int responded);

/* Return the first or the last entry in [from, to] whose write set includes the
 * position, or -1 if there is none. */
int64_t bk_quorum_first_on(const struct bk_quorum *q, int position,
    int64_t from, int64_t to);
int64_t bk_quorum_last_on(const struct bk_quorum *q, int position, int64_t from,
    int64_t to);

/* Choose up to n distinct candidates at random, skipping those in exclude.
 * random(arg, bound) must return a number below bound. Store the indices of the
 * chosen candidates in out and return their number. */
size_t bk_ensemble_choose(const char *const *candidates, size_t count,
    const char *const *exclude, size_t nexclude, size_t n,
    uint64_t (*random)(void *arg, uint64_t bound), void *arg, size_t *out);

#endif
