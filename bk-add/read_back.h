/*
 * read_back.h - checks that a recovered ledger holds the entries that this
 * writer sent.
 *
 * After the metadata is restored from a backup, a new ledger can get the id of
 * an old one. Recovery then finds the old ledger's entries, which must not be
 * mistaken for proof that the new entries are stored.
 */
#ifndef ADD_READ_BACK_H
#define ADD_READ_BACK_H

#include "bk-add/options.h"
#include "client/ledger/reader.h"
#include "tool/stream/pending_items.h"

struct read_back {
	/* The caller sets these fields. */
	const struct options *o;
	const struct bk_pending_items *pending;
	int64_t ledger_id, last_entry;
	/* Number of input entries sent so far, to any ledger. The last of them
	 * was sent to the ledger `ledger_id`. */
	uint64_t sent;
	bk_done_cb *cb;
	void *arg;

	struct bk_weakref *weakref;
	struct bk_reader *reader;
	uint64_t next; /* Index in `pending` of the next item to compare. */
};

/* Compare the unacknowledged entries up to last_entry with the pending items.
 * The callback gets BK_OK, BK_EEXIST if the ledger has an entry that this
 * writer did not send, or a read error. It may run before this function
 * returns. */
void read_back_start(struct read_back *r, struct bk_client *c);
/* Stop the comparison, if one is running. No callback runs afterwards. */
void read_back_cancel(struct read_back *r);

#endif
