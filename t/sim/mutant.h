/*
 * mutant.h - deliberate bugs (mutants) that show that the invariant checks can
 * fail. At most one is active at a time. Each is injected into the simulated
 * disk, network, metadata store or bookie wrapper, never into the code under
 * test. t/mutants puts former faults back into that code.
 */
#ifndef T_MUTANT_H
#define T_MUTANT_H

#include <stddef.h>

enum mutant {
	MUTANT_NONE,
	MUTANT_SYNC_LIES,          /* A sync succeeds but does nothing. */
	MUTANT_ACKS_EARLY,         /* A bookie responds before the sync. */
	MUTANT_WIPED,              /* A bookie restarts with an empty disk. */
	MUTANT_FENCE_IGNORED,      /* A bookie ignores the fence flag. */
	MUTANT_FENCE_PASSED,       /* A fenced bookie accepts adds. */
	MUTANT_ERROR_AS_MISSING,   /* A failing bookie returns ENOENTRY. */
	MUTANT_TIMEOUT_AS_MISSING, /* An unanswered read yields ENOENTRY. */
	MUTANT_PHANTOM,            /* An unanswered add yields success. */
	MUTANT_BLIND_SET,          /* Metadata updates ignore the version. */
	MUTANT_LOST_SET,           /* Some metadata updates are dropped. */
	MUTANT_BATCH_CUT,          /* A bookie drops a batch's last entry. */
	MUTANT_BATCH_UNFENCED,     /* A fenced bookie accepts batches. */
	MUTANT_BATCH_IGNORED,      /* A batch is acked but not stored. */
	MUTANT_TIME_CHANGED,       /* A bookie changes the time of an add. */
	MUTANT_TIMEOUT_BY_AGE,     /* Requests time out although data flows. */
	MUTANT_NOTE_KEPT,  /* The claim of a parked ledger is not stored. */
	MUTANT_END_HIDDEN, /* Bookies confirm an outdated note. */
	MUTANTS,
};

extern enum mutant mutant;

static inline bool
mutant_is(enum mutant m)
{
	return (mutant == m);
}

/* Return a description of the mutant for test output. */
const char *mutant_name(enum mutant m);

#endif
