/*
 * growth.h - limits the metadata that one key adds to the store through this gate.
 *
 * A key's allowance refills evenly over a day of monotonic time. The writes that let a
 * program finish its work may exceed it, but only by a reserve that refills in the same way.
 */
#ifndef GATE_GROWTH_H
#define GATE_GROWTH_H

#include "bk-bookied/bk-gate/rules/rules.h"

/* The recent growth of one key. A zeroed struct has the whole allowance left. */
struct growth {
	double limit;     /* The allowance in bytes, as of the latest write. */
	double used;      /* The part of the allowance that has not refilled. */
	double overdrawn; /* The same for the reserve. */
	int64_t refilled_at;
};

/* What one write has taken, and what it gives back if it succeeds. */
struct growth_claim {
	int64_t taken, freed;
};

/*
 * Charge a write that the rules have allowed. Return BK_OK, or an error with nothing
 * charged. Beyond the limit, that error is BK_ESTORE, so that clients wait as in an outage.
 * This blocks, and adds premises to the call.
 */
enum bk_status growth_claim(struct growth *g, const struct bk_tree *tree,
    struct bk_server_conn *conn, struct bk_meta_call *call,
    struct growth_claim *claim, char why[RULES_WHY]);
/* Correct the charge by the store's result. Without this call, the charge stays. */
void growth_settle(struct growth *g, struct growth_claim claim,
    enum bk_status result);
/* Charge and run a SET that the rules make themselves. `op` must expect a version. */
enum bk_status growth_set(struct growth *g, const struct bk_tree *tree,
    struct bk_server_conn *conn, const struct bk_meta_op *op,
    char why[RULES_WHY]);
/* Return whether the key has its whole allowance again, so that `g` may be dropped. */
bool growth_is_refilled(struct growth *g);

#endif
