/* replicate_impl.h - the inside of a repair, for the files replicate*.c. */
#ifndef BK_REPLICATE_IMPL_H
#define BK_REPLICATE_IMPL_H

#include "bk-ledger/repair/copy.h"
#include "bk-ledger/repair/replicate.h"
#include "client/core/guard.h"
#include "client/ledger/recover.h"

enum bk_replicate_phase {
	BK_REPLICATE_MARK, /* is it marked, and with which version? */
	BK_REPLICATE_LOCK,
	BK_REPLICATE_CHECK, /* begins a round */
	BK_REPLICATE_PLAN,  /* the next fragment of the round */
	BK_REPLICATE_COPY,
	BK_REPLICATE_HELD,  /* is the lock still ours? */
	BK_REPLICATE_WRITE, /* the record */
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
	    checked_at; /* the first look: what is seen then has its grace */
	bool marked, locked;
	int32_t mark_version;
	uint64_t told; /* of waits: a bit a status */
	struct bk_replicate_result result;
	enum bk_status failure; /* the most telling of this round */
	enum bk_status end;

	/* A round. */
	unsigned rounds; /* that copied something */
	struct bk_check *check;
	struct bk_checked *found;
	struct bk_unlocked ledger;
	size_t at; /* fragment in hand */
	bool copied, open_bad, silent;
	bool again; /* another spare may do better */
	struct bk_recovery *recovery;

	/* The fragment in hand: who takes whose place, by position. */
	char *targets[BK_ENSEMBLE_MAX];
	struct bk_copy *copy;
	struct bk_runs lost;
};

/* replicate.c */
void bk_replicate_go_on(struct bk_replication *r);
const struct bk_fragment *bk_replicate_fragment(const struct bk_replication *r);
/* The bookie that has, or had, the position of the fragment in hand. */
const char *bk_replicate_member(const struct bk_replication *r, int position);

/* replicate_plan.c: choose targets for the fragment in hand; whether there is
 * anything to be done for it. */
bool bk_replicate_plan(struct bk_replication *r);
void bk_replicate_forget_plan(struct bk_replication *r);

/* replicate_write.c: put them into the record; goes on with phase PLAN. */
void bk_replicate_write(struct bk_replication *r);

#endif
