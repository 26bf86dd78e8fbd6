/* replica_check_impl.h - the state that the replica_check*.c files share. */
#ifndef LEDGER_REPLICA_CHECK_IMPL_H
#define LEDGER_REPLICA_CHECK_IMPL_H

#include "bk-ledger/repair/replica_check.h"

#include "client/core/aimd.h"
#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/core/weakref.h"

/* A bookie that appears in at least one ensemble of the ledger. */
struct replica_check_bookie {
	const char *id; /* Points into the ledger metadata. */
	struct replica_check *check;
	struct bk_peer *peer;
	bool lost; /* The bookie is not registered, or is being retired. */
	bool unresponsive; /* A request got no usable response. */
	/* True once the bookie's list of entry ids is stored in `have`. */
	bool listed;
	bool in_limbo;      /* The bookie may have lost entries. */
	uint64_t responses; /* Number of responses other than "too busy". */
	struct bk_runs have;
	uint64_t ticket; /* Handle of the pending entry list request, or 0. */
};

/* A read request for one replica of an entry. */
struct replica_check_probe {
	struct replica_check *check;
	bool busy;
	uint64_t ticket;
	size_t fragment_index;
	int position;
	int64_t entry;
	int tries; /* Retries since the bookie last made progress. */
	uint64_t responses;
	struct bk_timer *retry_timer;
};

#define CHECK_WINDOW 64

struct replica_check {
	struct bk_client *c;
	struct bk_weakref *weakref;
	int64_t ledger_id;
	struct replica_check_options options;
	replica_check_cb *cb;
	void *arg;
	struct bk_timer *step;
	struct bk_ledger_keys ledger;
	struct bk_lac_query *lac_query;

	/* While the check runs, the result lists the healthy fragments too.
	 * They are removed at the end. */
	struct check_result *result;
	struct replica_check_bookie *bookies;
	size_t nbookies;
	/* bookie_index[f * ensemble_size + p] is the index in `bookies` of the
	 * bookie at ensemble position p of fragment f. */
	size_t *bookie_index;
	size_t listing; /* Number of pending entry list requests. */
	bool reading;

	/* The remaining fields track which replica to read next, and the reads
	 * that are pending. */
	size_t fragment_index;
	/* Entry id at which the search for the next entry to read starts. */
	int64_t entry;
	/* The next bookie to read from, as an ensemble position. In a deep
	 * check, it is an index into the entry's write set instead. */
	int member;
	struct replica_check_probe probes[CHECK_WINDOW];
	struct bk_aimd limit; /* Adaptive limit on pending reads. */
	size_t pending;
	enum bk_status failure;
};

void replica_check_finish(struct replica_check *k, enum bk_status status);
struct replica_check_bookie *replica_check_bookie_at(const struct replica_check
							 *k,
    size_t fragment_index, int position);
/* Record that the member at this position lacks the entry, and why. */
void replica_check_record_missing(struct replica_check *k,
    size_t fragment_index, int position, int64_t entry,
    enum member_fault fault);

/* Ask each bookie for the list of entries that it stores.
 * replica_check_list_stop() cancels those requests. */
void replica_check_list(struct replica_check *k);
void replica_check_list_stop(struct replica_check *k);

/* Send read requests up to the concurrency limit, and finish the check when
 * nothing is left to read. This is called again after each response. */
void replica_check_read(struct replica_check *k);
void replica_check_read_stop(struct replica_check *k);

#endif
