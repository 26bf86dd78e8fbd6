/* replica_check_impl.h - the state that the replica_check*.c files share. */
#ifndef LEDGER_REPLICA_CHECK_IMPL_H
#define LEDGER_REPLICA_CHECK_IMPL_H

#include "bk-ledger/repair/replica_check.h"

#include "client/core/credentials.h"
#include "client/core/lac.h"
#include "client/core/weakref.h"
#include "client/ledger/replica_scan.h"

/* A bookie that appears in at least one ensemble of the ledger. */
struct replica_check_bookie {
	const char *id; /* Points into the ledger metadata. */
	struct replica_check *check;
	struct bk_peer *peer;
	bool lost; /* The bookie is not registered, or is being retired. */
	bool unresponsive; /* A request got no usable response. */
	/* True once the bookie's list of entry ids is stored in `have`. */
	bool listed;
	/* True if the bookie reports that it may have lost entries of the
	 * ledger. The check then reads all its entries, not just a sample. */
	bool in_limbo;
	struct bk_runs have;
	/* Id of the pending request for the bookie's list of entry ids, or
	 * 0. */
	uint64_t ticket;
	struct bk_scan *scan;
	/* The id of the first entry that the check may still have to read from
	 * this bookie. */
	int64_t next;
};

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
	/* Number of bookies whose list of entry ids is still awaited. */
	size_t listing;
	/* A bookie's list of entry ids was too large or malformed, which broke
	 * the connection. Reads must wait for a new connection. */
	bool reconnecting;
	bool reading;
	enum bk_status failure;
};

void replica_check_finish(struct replica_check *k, enum bk_status status);
struct replica_check_bookie *replica_check_bookie_at(const struct replica_check
							 *k,
    size_t fragment_index, int position);
/* Return the bookie's ensemble position in a fragment, or -1. */
int replica_check_position(const struct replica_check_bookie *b,
    size_t fragment_index);
/* Record that the bookie at this ensemble position lacks the entries from
 * `first` to `last`. `fault` is the reason. */
void replica_check_record_missing(struct replica_check *k,
    size_t fragment_index, int position, int64_t first, int64_t last,
    enum member_fault fault);
/* If `status` is an access control, SASL or TLS error, record it and the
 * bookie's id in the result of the check. Only the first such error is kept. */
void replica_check_record_refusal(const struct replica_check_bookie *b,
    enum bk_status status);

/* Ask each bookie for the list of entries that it stores.
 * replica_check_list_stop() cancels those requests. */
void replica_check_list(struct replica_check *k);
void replica_check_list_stop(struct replica_check *k);

/* Start or continue reading entries from all bookies, and record each entry
 * that is missing or corrupt. Finish the check when nothing is left to read. */
void replica_check_read(struct replica_check *k);

#endif
