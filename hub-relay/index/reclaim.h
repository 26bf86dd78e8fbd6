/*
 * reclaim.h - frees the log space of messages that are no longer needed.
 *
 * A message is live while a subscription has not finished it or a retention
 * policy keeps it. Ledgers without live messages are removed from the shard's
 * chain and deleted. If consecutive closed ledgers are small or hold little
 * live data, that data is copied in order to one new ledger, which replaces
 * them in a single change of the shard's metadata node. A crash before that
 * change leaves an orphan ledger but loses no message.
 *
 * A walk of the index follows a topic's links backwards, and stops at a reclaimed
 * segment. After a topic's oldest live message, the index therefore keeps listing
 * the topic in every segment, even if the messages there are deleted.
 *
 * watermark.c decides which messages are live. Ledgers from the snapshot
 * onwards, called the tail, are needed for replay and are never reclaimed. A
 * pass only measures them, so that the caller can decide to replace the tail.
 */
#ifndef HUB_RECLAIM_H
#define HUB_RECLAIM_H

#include "hub-relay/index/index.h"

/*
 * Ledgers are not copied merely to free fewer bytes than this, because the
 * saving would not justify creating a ledger.
 */
#define RECLAIM_MIN (16 << 10)

struct delays;
struct reclaim;

struct reclaim_mode {
	bool delete_only; /* only delete unneeded ledgers; do not compact any */
	/* The BookKeeper client that may write to read-only bookies, or NULL
	 * unless the bookies are read-only. If it is set, it writes the
	 * compacted ledgers, and only those that free far more space than they
	 * use. */
	struct bk_client *reserve;
};

struct reclaim_result {
	/* Part of the log remains to be examined by the next pass. */
	bool more;
	/*
	 * Estimated bytes in the tail, which is the ledgers from the snapshot
	 * onwards. `tail_live` counts the needed messages, and `tail_dead`
	 * everything else. Both are 0 if the pass ended before the tail.
	 */
	size_t tail_live, tail_dead;
};

/* Return the first range of a topic's needed ids that begins at or after `id`. The
 * last range ends at UINT64_MAX. This is also called for the numbers of removed
 * topics. */
typedef struct bk_id_range reclaim_needed_fn(void *arg, uint32_t topic,
    uint64_t id);

/* Create the reclamation state of a shard. */
struct reclaim *reclaim_new(struct bk_client *c, struct claim *claim,
    struct log *log, struct index *ix, reclaim_needed_fn *needed, void *arg);
/* Cancel any running pass and free r, which may be NULL. Call this before
 * freeing the index, the log and the claim. */
void reclaim_free(struct reclaim *r);
/* Start a pass that frees log space. It examines a bounded number of index
 * segments and writes at most one new ledger. Ledgers numbered `ledger` or
 * higher are left alone. done() is called from the event loop. Only one pass
 * may run at a time. A failed pass loses no message. */
void reclaim_run(struct reclaim *r, uint32_t ledger, bk_done_cb *done,
    void *arg);
/* Also keep the records of all messages in `delays`, including those that have ended.
 * The table must not be purged during a pass. */
void reclaim_keep_delays(struct reclaim *r, const struct delays *delays);
/* Set the options for all following reclamation passes. Initially, every field
 * of the mode is zero. */
void reclaim_set_mode(struct reclaim *r, struct reclaim_mode mode);
/* Return the result of the last pass, which must have succeeded. */
struct reclaim_result reclaim_result(const struct reclaim *r);

#endif
