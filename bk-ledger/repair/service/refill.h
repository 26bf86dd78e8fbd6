/*
 * refill.h - gives bookies the entries that they missed during an outage.
 *
 * A writer continues without a failed bookie as long as it has an ack quorum.
 * If the bookie returns before it counts as lost, no audit finds the entries
 * that it missed. The refill task in this module therefore checks each ledger
 * periodically until the ledger is closed and fully replicated, and copies
 * missing entries to the writable bookies that should have them.
 *
 * The refill copies only confirmed entries and changes no metadata, so it needs
 * no lock and does not disturb a writer. It does not mark ledgers as
 * under-replicated, because a worker may fence an open ledger that is marked.
 */
#ifndef LEDGER_REFILL_H
#define LEDGER_REFILL_H

#include "bk-ledger/repair/check/delays.h"

struct refill_options {
	int64_t interval;     /* The shortest pause between passes, in ns. */
	int64_t rate;         /* Bytes written per second; 0 for no limit. */
	bool has_full_checks; /* The auditor checks all ledgers periodically. */
	struct delays *delays; /* May be NULL. */
	/* Called after missing entries were copied to bookies. */
	void (*copied)(int64_t ledger_id, int64_t entries);
};

struct refill;
/* Start the background task that copies missed entries to bookies. It runs until it is
 * freed, and pauses while automatic repair is switched off. Return NULL if its fiber cannot
 * be started. */
struct refill *refill_new(struct bk_client *c,
    const struct refill_options *options);
/* Start the next pass without a pause, because a bookie may have returned. */
void refill_wake(struct refill *r);
/* Cancel any pending requests and free `r`, which may be NULL. */
void refill_free(struct refill *r);

#endif
