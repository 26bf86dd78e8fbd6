/*
 * replica_check.h - finds the missing and corrupt replicas of one ledger.
 *
 * A fragment is a range of entries that share one ensemble; the ledger metadata
 * calls it a segment. For each member of each ensemble, the check verifies
 * that:
 *
 * - the bookie is registered;
 * - the bookie's list of entry ids has every entry that it should store;
 * - the first and last of those entries, or all of them in a deep check, can be
 *   read with a valid digest.
 *
 * A bookie that returns no entry list (Apache's DbLedgerStorage, or a list that
 * is too long) is judged by the reads alone. The replicas on a registered bookie
 * that does not respond are unknown: they count neither as intact nor as missing.
 *
 * The last fragment of an open ledger is checked in the same way, up to the last
 * entry that may have been acknowledged when the check began. Entries that the
 * ledger metadata records as permanently lost are never reported. The check
 * changes nothing.
 */
#ifndef LEDGER_REPLICA_CHECK_H
#define LEDGER_REPLICA_CHECK_H

#include "bk-ledger/repair/check/delays.h"

#include "client/core/client.h"
#include "client/core/runs.h"
#include "quorum/quorum.h"

/* The faults that a bookie in an ensemble can have, from least to most
 * severe. */
enum member_fault {
	FAULT_NONE,
	/* The bookie has all its entries, but every replica is in the same
	 * rack, or on one machine; see options.placement. */
	FAULT_MISPLACED,
	/* The bookie has all its entries, but reports that it may have lost some. */
	FAULT_LIMBO,
	FAULT_MISSING_ENTRIES, /* Some entries are missing or unreadable. */
	FAULT_BAD_DIGEST,      /* Some entries have an invalid digest. */
	FAULT_UNRESPONSIVE, /* The bookie is registered but does not respond. */
	FAULT_LOST, /* The bookie is not registered, or is being retired. */
};

struct member_check {
	enum member_fault fault;
	/* True if the bookie is lost or unresponsive, so that none of its replicas
	 * in this fragment is available. */
	bool all;
	/* The missing entries, unless `all` is set. If the ledger is striped, a
	 * range also spans entries that belong on other bookies. */
	struct bk_runs missing;
	/* True if the fragment is open and the bookie reports that it may have
	 * lost entries of the ledger. Until the ledger is closed, that bookie
	 * accepts no new entries and cannot help a recovery to find the end. */
	bool in_limbo;
	/* True if the bookie is unresponsive only because of options.skips_slow. */
	bool is_skipped;
};

struct fragment {
	/* Index of the fragment in the ledger metadata. */
	size_t fragment_index;
	int64_t first, last; /* Entry range; empty if last < first. */
	/* True if no writer can add entries to the fragment. Only then may its
	 * bookies be replaced. */
	bool closed;
	uint64_t bad; /* Bit mask of the faulty ensemble positions. */
	struct member_check *members; /* One per ensemble position. */
};

/* A running bookie that this program cannot use because access control, SASL or
 * TLS failed. The state of its replicas is unknown. */
struct refusal {
	/* The error, or BK_OK if no bookie had such a failure. */
	enum bk_status status;
	char bookie[256];
};

struct check_result {
	struct bk_ledger_meta meta;
	int32_t version;
	struct bk_quorum quorum;
	/* True if every bookie reports that it has no entries of this
	 * ledger. */
	bool empty;
	int64_t lac; /* Last entry known to be confirmed, or -1. */
	/* Entries that the ledger metadata records as permanently lost. */
	struct bk_runs lost;
	struct fragment *fragments; /* The faulty fragments, in entry order. */
	size_t nfragments;
	int64_t entries; /* Number of replicas read and verified. */
	struct refusal refusal;
	/* True if a bookie was unresponsive, not just slower than
	 * options.response_limit allows. */
	bool has_silent;
	/* A slow bookie that was judged by its entry list alone, or NULL. The id points
	 * into `meta`. */
	const char *unsampled;
};

struct replica_check_options {
	bool deep; /* Read every replica of every entry. */
	/* Read every entry from a bookie that returns no entry list, so that a
	 * result without faults proves that every replica exists. */
	bool exhaustive;
	/* Also report a fault if all replicas are in the same rack, or on the same machine,
	 * and another bookie would help. */
	enum { PLACEMENT_ANY, PLACEMENT_RACKS, PLACEMENT_MACHINES } placement;
	/* Bookies to treat as lost, because they are being retired. */
	const char *const *avoid;
	size_t navoid;
	/* If not 0, stop waiting for a bookie once one of its responses has been
	 * arriving for this long. Its unverified replicas are then unknown. */
	int64_t response_limit;
	/* Bookies that are known to be slow, and are not asked. Their replicas are
	 * unknown. */
	const char *const *slow;
	size_t nslow;
	/* If not NULL, the check reports its waits to this record. It does not ask a
	 * silent bookie, and reads no sample from a slow one. */
	struct delays *delays;
	/* Do not wait at all for a bookie that lags according to `delays`. */
	bool skips_slow;
	/* If entries are missing, return BK_ENOLEDGER if the ledger has been deleted
	 * meanwhile. A repair notices that by itself. */
	bool confirms_existence;
	/* If not NULL, check the bookies against this metadata of a closed ledger, and
	 * not against the stored one. */
	const struct bk_ledger_meta *proposed;
	/* If not NULL, a recent result for the same ledger. The samples that it
	 * found intact are not read again. */
	const struct check_result *previous;
	/* If not NULL, gets the fraction of the ledger that has been checked so
	 * far, from 0 to 1. */
	double *progress;
	/* If not NULL, this is called before the bookies are asked about a ledger
	 * that is open or large. It may block to limit their load, and then sets
	 * *waited. */
	enum bk_status (*await_turn)(void *arg, bool *waited);
	void *arg;
};

/* Describe a closed fragment, with `members` as the state of its bookies. It never extends
 * beyond the last entry of a closed ledger. */
struct fragment fragment_of_closed(const struct bk_ledger_meta *m, size_t index,
    struct member_check *members);
/* Return whether the bookie at this ensemble position should store the entry
 * but is not known to have it. */
bool fragment_lacks(const struct bk_quorum *q, const struct fragment *f,
    int position, int64_t entry);
/* Return a bit mask of the ensemble positions that have this fault. */
uint64_t fragment_members(const struct check_result *c,
    const struct fragment *f, enum member_fault fault);
/* Return the lowest number of replicas that any entry of the fragment is known to
 * have. For an empty fragment, count the bookies that could store an entry. */
int fragment_min_replicas(const struct check_result *c,
    const struct fragment *f);
/* Return whether the fragment has entries without any intact replica. If so,
 * set *range to the first and the last of them. */
bool fragment_find_unreadable(const struct check_result *c,
    const struct fragment *f, struct bk_run *range);
/* Return whether the fragment has entries that only a skipped or unresponsive bookie can
 * supply. A running bookie that is being retired counts as a source. */
bool fragment_needs_unknown(const struct bk_client *client,
    const struct check_result *c, const struct fragment *f);
/* Return whether a recovery has begun, but cannot find the end of the ledger
 * because too many bookies of the open fragment `f` are in limbo. */
bool fragment_end_is_unknown(const struct check_result *c,
    const struct fragment *f);
/* Return whether `f` is open, and may have further acknowledged entries that only
 * bookies that are down, unresponsive or in limbo have received. */
bool fragment_end_is_unreachable(const struct check_result *c,
    const struct fragment *f);

/* Return whether a registered bookie did not respond to the check. */
bool check_result_has_unknown(const struct check_result *c);
void check_result_free(struct check_result *c);

/* Check a ledger, blocking. The caller frees *result, which is NULL if the check
 * could not run. BK_ENOLEDGER means that the ledger does not exist. */
enum bk_status replica_check_run(struct bk_client *c, int64_t ledger_id,
    const struct replica_check_options *options, struct check_result **result);

#endif
