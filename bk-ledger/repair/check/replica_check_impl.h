/* replica_check_impl.h - the state that the replica_check*.c files share. */
#ifndef LEDGER_REPLICA_CHECK_IMPL_H
#define LEDGER_REPLICA_CHECK_IMPL_H

#include "bk-ledger/repair/check/held_entries.h"
#include "bk-ledger/repair/check/replica_check.h"

#include "client/core/credentials.h"
#include "client/ledger/reader/replica_scan.h"
#include "env/fiber.h"

/* The search for the end of a run of absent entries; see replica_check_gap.c. */
struct replica_check_gap {
	int misses; /* Number of consecutive entries that were absent. */
	/* The same for entries that were absent or damaged, including skipped ones. */
	int64_t length;
	bool searching;
	size_t fragment_index;
	int64_t step; /* The greatest distance to the next probe. */
	int64_t end;  /* The gap ends before this entry. */
};

/* A bookie that appears in at least one ensemble of the ledger. */
struct replica_check_bookie {
	const char *id; /* Points into the ledger metadata. */
	struct replica_check *check;
	struct bk_peer *peer;
	bool lost; /* The bookie is not registered, or is being retired. */
	bool unresponsive; /* A request got no usable response. */
	/* True if the bookie counts as unresponsive only because it exceeded
	 * options.response_limit, or is skipped. */
	bool is_slow;
	bool is_skipped; /* See options.skips_slow. */
	bool is_silent;  /* Its latest request in this check went unanswered. */
	/* The bookie's part in the current step; see replica_check_slow.c. */
	enum { STEP_IDLE, STEP_BUSY, STEP_DONE } step;
	/* True once the bookie's list of entry ids is stored in `have`. */
	bool listed;
	/* The result of the request for that list. */
	enum bk_status list_status;
	/* True if the bookie reports that it may have lost entries of the
	 * ledger. */
	bool in_limbo;
	/* True if the bookie is in limbo and `have` holds the ids that it still
	 * knows. The others are missing, but may have been acknowledged. */
	bool listed_in_limbo;
	/* True if the check reads all entries from this bookie, not just a
	 * sample. */
	bool reads_all;
	struct bk_runs have;
	/* Id of the pending request for the bookie's last entry or its list of
	 * entry ids, or 0. */
	uint64_t ticket;
	struct bk_scan *scan;
	/* The id of the first entry that the check may still have to read from
	 * this bookie. */
	int64_t next;
	struct replica_check_gap gap;
	struct held_entries held; /* Used only for a long gap. */
};

struct replica_check {
	struct bk_client *c;
	int64_t ledger_id;
	struct replica_check_options options;
	struct bk_ledger_keys ledger;
	struct bk_event responded; /* A bookie has responded. */
	/* The last entry that any bookie had of an open ledger when the check
	 * began. The check ignores later entries. */
	int64_t end;
	/* The highest LAC that a bookie has reported, and whether all registered
	 * bookies responded to that query. */
	int64_t lac;
	bool all_reported;
	/* How often the check has started again to wait for adds in flight. */
	int restarts;
	/* When the current step began, and when a bookie last completed it. */
	int64_t step_began, others_ended;

	/* While the check runs, the result lists the healthy fragments too.
	 * They are removed at the end. */
	struct check_result *result;
	struct replica_check_bookie *bookies;
	size_t nbookies;
	/* bookie_index[f * ensemble_size + p] is the index in `bookies` of the
	 * bookie at ensemble position p of fragment f. */
	size_t *bookie_index;
	size_t pending; /* Number of bookies with a pending `ticket`. */
	enum bk_status failure;
};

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

/* Send `req` to a bookie unless it is lost or unresponsive, and count the
 * request in `pending`. `cb` gets the bookie as its argument. */
void replica_check_send(struct replica_check_bookie *b,
    const struct bk_request *req, int64_t timeout, bk_reply_cb *cb);
/* Call this first in the callback of replica_check_send(). */
void replica_check_responded(struct replica_check_bookie *b,
    enum bk_status status);
/* Stop waiting for a slow bookie. */
void replica_check_abandon(struct replica_check_bookie *b);
/* Block until a bookie responds or is abandoned. The call may also return earlier. */
enum bk_status replica_check_await_response(struct replica_check *k);
/* Block until no request is pending. */
enum bk_status replica_check_wait(struct replica_check *k);
/* Return the fragment that contains the end of the ledger. */
struct fragment *replica_check_last_fragment(const struct replica_check *k);

/* Leave the bookie out of the check if options.delays and options.skips_slow say so. */
void replica_check_recall_delays(struct replica_check_bookie *b);
/* Call these before the bookies get a round of requests, and when one has ended its part. */
void replica_check_begin_step(struct replica_check *k);
void replica_check_end_step(struct replica_check_bookie *b, bool has_responded);
/* Call this periodically during a step. */
void replica_check_skip_straggler(struct replica_check *k);
/* Return whether the bookie is slow, and its entry list must do without a sample. */
bool replica_check_skips_sample(struct replica_check_bookie *b);
/* Report the bookies that have not responded to options.delays. */
void replica_check_report_silence(const struct replica_check *k);

/* Ask the bookies of an open fragment for their last entries, blocking. */
enum bk_status replica_check_find_end(struct replica_check *k);
/* End an open fragment before its first entry that, according to the entry
 * lists, cannot have been acknowledged. */
void replica_check_trim_end(struct replica_check *k);
/* If entries that are missing from an open fragment may still be in flight,
 * return how long to wait before the check starts again. Otherwise return 0. */
int64_t replica_check_restart_delay(struct replica_check *k);

/* Ask each bookie for the list of entries that it stores, and record the missing
 * entries. The call blocks. */
enum bk_status replica_check_list(struct replica_check *k);

/* The bookie at this ensemble position has no entry from `first` to `last`.
 * Record those that it should store as missing. */
void replica_check_record_gap(struct replica_check *k, size_t fragment_index,
    int position, int64_t first, int64_t last);

/* Count the result of a read, and set b->gap.searching if the following entries
 * should be searched instead of being read one by one. In a very long gap, advance b->next
 * to its end instead, blocking. */
void replica_check_gap_note(struct replica_check_bookie *b, int64_t entry,
    enum bk_status status);
/* Advance b->next over the absent entries, and record them as missing. Return
 * false if a read is pending. */
bool replica_check_gap_search(struct replica_check_bookie *b);

/* Read entries from all bookies, and record each entry that is missing or
 * corrupt. The call blocks. */
enum bk_status replica_check_read(struct replica_check *k);

#endif
