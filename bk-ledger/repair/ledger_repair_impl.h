/* ledger_repair_impl.h - the state that the ledger_repair*.c files share. */
#ifndef LEDGER_LEDGER_REPAIR_IMPL_H
#define LEDGER_LEDGER_REPAIR_IMPL_H

#include "bk-ledger/repair/fragment_copy.h"
#include "bk-ledger/repair/ledger_repair.h"

#include "client/core/weakref.h"
#include "client/ledger/recover.h"

enum repair_phase {
	PHASE_MARK, /* Reading the mark and its version. */
	PHASE_LOCK,
	PHASE_CHECK, /* Starting a round. */
	PHASE_PLAN,  /* Choosing targets for the next fragment. */
	PHASE_COPY,
	PHASE_VERIFY_LOCK, /* Confirming that the lock is still held. */
	PHASE_WRITE,       /* Updating the ledger metadata. */
	PHASE_WAIT,
	PHASE_RECOVER,
	PHASE_END,
};

struct ledger_repair {
	struct bk_client *c;
	struct bk_weakref *weakref;
	int64_t ledger_id;
	struct ledger_repair_options options;
	const struct ledger_repair_events *events;
	ledger_repair_cb *cb;
	void *arg;
	struct bk_timer *step;
	enum repair_phase phase;
	int64_t began;
	/* Time of the first check, at which the grace period starts. */
	int64_t checked_at;
	bool marked, locked;
	int32_t mark_version;
	/* One bit per status that was passed to the waiting event. */
	uint64_t reported_waits;
	struct ledger_repair_result result;
	enum bk_status failure; /* The most informative error of this round. */
	enum bk_status end;

	/* The current round. */
	unsigned rounds; /* Completed rounds that attempted a copy. */
	struct replica_check *check;
	struct check_result *found;
	struct bk_ledger_keys ledger;
	size_t at;             /* Index of the current fragment in found. */
	bool copied;           /* A fragment was copied in this round. */
	bool open_member_lost; /* The open fragment has a lost member. */
	bool unresponsive; /* A member is registered but does not respond. */
	bool retry_spare;  /* A target failed, so retry with another spare. */
	struct bk_recovery *recovery;

	/* The current fragment. targets has the receiving bookie of each
	 * position. */
	char *targets[BK_ENSEMBLE_MAX];
	struct fragment_copy *copy;
	struct bk_runs lost;
};

/* Continue with the current phase in the next loop iteration. */
void ledger_repair_continue(struct ledger_repair *r);
const struct fragment *ledger_repair_fragment(const struct ledger_repair *r);
/* Return the bookie at this position of the current fragment, as last
 * checked. */
const char *ledger_repair_member(const struct ledger_repair *r, int position);

/* Choose the targets for the current fragment. Return false if there is nothing
 * to copy. */
bool ledger_repair_plan(struct ledger_repair *r);
void ledger_repair_clear_plan(struct ledger_repair *r);

/* Write the targets to the ledger metadata, then plan the next fragment. */
void ledger_repair_write(struct ledger_repair *r);

#endif
