/* ledger_repair_impl.h - the state that the ledger_repair*.c files share. */
#ifndef BK_REPLICATE_IMPL_H
#define BK_REPLICATE_IMPL_H

#include "bk-ledger/repair/copy.h"
#include "bk-ledger/repair/replicate.h"
#include "client/core/guard.h"
#include "client/ledger/recover.h"

enum bk_replicate_phase {
	BK_REPLICATE_MARK, /* Reading the mark and its version. */
	BK_REPLICATE_LOCK,
	BK_REPLICATE_CHECK, /* Starting a round. */
	BK_REPLICATE_PLAN,  /* Choosing targets for the next fragment. */
	BK_REPLICATE_COPY,
	BK_REPLICATE_HELD,  /* Confirming that the lock is still held. */
	BK_REPLICATE_WRITE, /* Updating the ledger metadata. */
	BK_REPLICATE_WAIT,
	BK_REPLICATE_RECOVER,
	BK_REPLICATE_END,
};

struct bk_replication {
	struct bk_client *c;
	struct bk_guard *guard;
	int64_t ledger_id;
	struct bk_replicate_options options;
	const struct bk_replicate_events *events;
	bk_replicate_cb *cb;
	void *arg;
	struct bk_timer *step;
	enum bk_replicate_phase phase;
	int64_t began;
	int64_t
	    /* Time of the first check, at which the grace period starts. */
	    checked_at;
	bool marked, locked;
	int32_t mark_version;
	/* One bit per status that was passed to the waiting event. */
	uint64_t told;
	struct bk_replicate_result result;
	enum bk_status failure; /* The most informative error of this round. */
	enum bk_status end;

	/* The current round. */
	unsigned rounds; /* Completed rounds that copied or tried to. */
	struct bk_check *check;
	struct bk_checked *found;
	struct bk_unlocked ledger;
	size_t at; /* Index of the current fragment in found. */
	bool copied, open_bad, silent;
	bool again; /* A target failed, so retry with another spare. */
	struct bk_recovery *recovery;

	/*
	 * The current fragment. targets has the receiving bookie of each
	 * position.
	 */
	char *targets[BK_ENSEMBLE_MAX];
	struct bk_copy *copy;
	struct bk_runs lost;
};

/* Continue with the current phase in the next loop iteration. */
void bk_replicate_go_on(struct bk_replication *r);
const struct bk_fragment *bk_replicate_fragment(const struct bk_replication *r);
/*
 * Return the bookie at this position of the current fragment, as last checked.
 */
const char *bk_replicate_member(const struct bk_replication *r, int position);

/*
 * Choose the targets for the current fragment. Return false if there is nothing
 * to copy.
 */
bool bk_replicate_plan(struct bk_replication *r);
void bk_replicate_forget_plan(struct bk_replication *r);

/* Write the targets to the ledger metadata, then plan the next fragment. */
void bk_replicate_write(struct bk_replication *r);

#endif
