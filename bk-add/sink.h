/*
 * sink.h - the destination of bk-add's entries.
 *
 * A sink writes either to a named log or to a single existing ledger. It cannot
 * be used after a failure; appender.h opens a new one.
 */
#ifndef ADD_SINK_H
#define ADD_SINK_H

#include "bk-add/options.h"
#include "tool/connect/session.h"

struct sink;

struct sink_events {
	/* sink_open() has finished. With BK_OK, entries may now be added. */
	void (*opened)(void *arg, enum bk_status status);
	/* Called when all entries up to and including `entry_id` of `ledger_id`
	 * are stored. */
	void (*acked)(void *arg, int64_t ledger_id, int64_t entry_id);
	/* Called when there is room for entries again, after sink_add() has
	 * failed with EAGAIN. */
	void (*writable)(void *arg);
	/* The writer has failed and stores no more entries. */
	void (*failed)(void *arg, enum bk_status status);
	/* Sets the custom metadata of each new ledger of a named log; see
	 * struct bk_named_log_events. */
	enum bk_status (*describe)(void *arg,
	    const struct bk_ledger_meta *previous, struct bk_ledger_meta *next);
};

/*
 * Start opening the log or ledger; events->opened reports the result. A failure
 * to open a single ledger is also logged. Return NULL if out of memory.
 *
 * Set `again` when reopening the log after a failure. --fence is then ignored.
 * Also, --keep-count does not count the new ledger separately, so that
 * reopening does not make an old ledger expire.
 */
struct sink *sink_open(struct bk_session *s, const struct options *o,
    bool again, const struct sink_events *events, void *arg);
void sink_free(struct sink *k);
/* If the open failed with BK_EHELD, return the string that identifies the owner
 * of the writer lock. Otherwise return "". */
const char *sink_lock_owner(const struct sink *k);
/* Make the next entry the first of a new ledger of the named log. */
void sink_roll(struct sink *k);
/* Queue an entry and set *ledger_id and *entry_id to its position. The return
 * value is that of bk_writer_add(). */
int sink_add(struct sink *k, struct bk_bytes payload, int64_t *ledger_id,
    int64_t *entry_id);
/* Fast path: right after a successful sink_add(), queue as many payloads of
 * `more` as fit into the current batch; see bk_writer_extend(). */
void sink_extend(struct sink *k, struct bk_payloads *more);
/* Wait until the pending entries are stored, close the ledger and call cb. This
 * may also be called after the writer has failed. */
void sink_close(struct sink *k, bk_done_cb *cb, void *arg);

/* Record this process as the only writer of a ledger, which must be open, empty
 * and unowned. cb receives the ledger metadata and its version, or an error
 * that has already been logged. */
void claim_ledger(struct bk_session *s, const struct options *o,
    bk_ledger_meta_cb *cb, void *arg);

#endif
