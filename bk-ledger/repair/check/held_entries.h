/*
 * held_entries.h - finds the next entry that one bookie holds after a gap.
 *
 * A ledger's metadata can claim 2^62 entries, so no caller may read through a gap. The
 * bookie's list of entry ids shows exactly where the gap ends.
 *
 * Apache's DbLedgerStorage returns no list, so the caller reads every id unless
 * held_gap_is_endless(). The rest of such a gap is probed, at distances of 1/64 of the
 * length that it has so far. That finds any run of entries which is at least as long as
 * this distance, or which ends with the range or with the bookie's last entry.
 */
#ifndef LEDGER_HELD_ENTRIES_H
#define LEDGER_HELD_ENTRIES_H

#include "client/core/client.h"
#include "client/core/runs.h"
#include "quorum/quorum.h"

/* A shorter gap is not worth a request for the list. */
#define HELD_GAP_SHORT 32
#define HELD_GAP_LONG 16384
/* Reading this many ids takes minutes. */
#define HELD_RANGE_READABLE (INT64_C(1) << 24)

/* Return whether the ids of `rest`, which follow `gap` missing entries, are too many to read. */
static inline bool
held_gap_is_endless(int64_t gap, struct bk_run rest)
{
	return (gap >= HELD_GAP_LONG &&
	    rest.last - rest.first >= HELD_RANGE_READABLE);
}

struct held_entries {
	/* The caller zeroes the struct and sets the members up to `bookie`. */
	struct bk_client *c;
	int64_t ledger_id;
	const struct bk_quorum *quorum;
	bool is_patient; /* Wait as long as for a bookie that syncs its disk. */
	const char *bookie;

	bool is_listed; /* `ids` has the bookie's list. */
	struct bk_runs ids;
	/* The status of the response to the request for the list. */
	enum bk_status list_status;
	/* The length of the gap at the latest request for the list, or 0. */
	int64_t asked_at;
	bool is_down; /* The bookie is not registered, and has not responded. */
	int64_t probed_to; /* The latest result of probing. */
};

void held_entries_fini(struct held_entries *h);
/* Ask the bookie for its list, blocking. It is not an error if it returns none. */
enum bk_status held_entries_list(struct held_entries *h);
/* Set *next to the first entry of `range` that the bookie may hold, or to range.last + 1,
 * blocking. `gap` is the number of entries directly before the range that it lacks. A
 * registered bookie that does not respond may hold any entry. Successive calls must not
 * go backwards. */
enum bk_status held_entries_next(struct held_entries *h, int64_t gap,
    struct bk_run range, int64_t *next);

#endif
