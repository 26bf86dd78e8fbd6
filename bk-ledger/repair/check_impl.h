/* replica_check_impl.h - the state that the replica_check*.c files share. */
#ifndef BK_CHECK_IMPL_H
#define BK_CHECK_IMPL_H

#include "bk-ledger/repair/check.h"
#include "client/core/guard.h"
#include "client/core/lac.h"
#include "client/core/limit.h"
#include "client/core/unlock.h"

/* A bookie that appears in at least one ensemble of the ledger. */
struct bk_check_bookie {
	const char *id; /* Points into the ledger metadata. */
	struct bk_check *check;
	struct bk_peer *peer;
	bool lost;        /* Not registered, or being retired. */
	bool silent;      /* A request to it got no usable response. */
	bool listed;      /* The list in have is valid. */
	bool unsure;      /* It reports that it may have lost entries. */
	uint64_t answers; /* Number of responses other than "too busy". */
	struct bk_runs have;
	uint64_t ticket; /* The pending list request, or 0. */
};

/* A read request for one replica of an entry. */
struct bk_check_probe {
	struct bk_check *check;
	bool busy;
	uint64_t ticket;
	size_t segment;
	int position;
	int64_t entry;
	int tries; /* Retries since the bookie last made progress. */
	uint64_t answers;
	struct bk_timer *again;
};

#define BK_CHECK_WINDOW 64

struct bk_check {
	struct bk_client *c;
	struct bk_guard *guard;
	int64_t ledger_id;
	struct bk_check_options options;
	bk_check_cb *cb;
	void *arg;
	struct bk_timer *step;
	struct bk_unlocked ledger;
	struct bk_lac_query *lac_query;

	/* Holds all fragments, healthy or not, until the check ends. */
	struct bk_checked *result;
	struct bk_check_bookie *bookies;
	size_t nbookies;
	/*
	 * Index into bookies for fragment s and position p, at s * ensemble
	 * size + p.
	 */
	size_t *who;
	size_t listing; /* Number of pending list requests. */
	bool reading;

	/* The read phase: the next replica to read, and the pending reads. */
	size_t segment;
	int64_t entry; /* Lower bound of the next entry to read. */
	int member; /* Ensemble position, or replica number in a deep check. */
	struct bk_check_probe probes[BK_CHECK_WINDOW];
	struct bk_limit limit; /* Adaptive limit on pending reads. */
	size_t asked;
	enum bk_status failure;
};

/* Defined in replica_check.c. */
void bk_check_finish(struct bk_check *k, enum bk_status status);
struct bk_check_bookie *bk_check_bookie_at(const struct bk_check *k,
    size_t segment, int position);
/* Record that the member at this position lacks the entry, and why. */
void bk_check_miss(struct bk_check *k, size_t segment, int position,
    int64_t entry, enum bk_lack lack);

/* Request the entry list of each bookie, or cancel those requests. */
void bk_check_list(struct bk_check *k);
void bk_check_list_stop(struct bk_check *k);

/*
 * Send as many reads as the window allows, and finish the check when none
 * remain. This is called again after each response.
 */
void bk_check_read(struct bk_check *k);
void bk_check_read_stop(struct bk_check *k);

#endif
