/*
 * sink.h - the destination of bk-add's entries.
 *
 * A sink writes either to a named log or to a single existing ledger. It cannot
 * be used after a failure; appender.h opens a new one.
 */
#ifndef ADD_SINK_H
#define ADD_SINK_H

#include "bk-add/options.h"
#include "client/name/named_log.h"
#include "connect/runtime.h"

struct sink;

struct sink_events {
	/* Called when all entries up to and including `entry_id` of `ledger_id`
	 * are stored. */
	void (*acked)(void *arg, int64_t ledger_id, int64_t entry_id);
	/* Called when there is room for entries again, after sink_add() has
	 * failed with EAGAIN. */
	void (*writable)(void *arg);
	/* The writer has failed and stores no more entries. */
	void (*failed)(void *arg, enum bk_status status);
	/* The unacknowledged entries must be added again; see struct
	 * bk_named_log_events. */
	void (*rewind)(void *arg);
	/* Sets the custom metadata of each new ledger of a named log; see
	 * struct bk_named_log_events. */
	enum bk_status (*describe)(void *arg,
	    const struct bk_ledger_meta *previous, struct bk_ledger_meta *next);
};

/*
 * Open the log or ledger, blocking. A failure to open a single ledger is also
 * logged. For `lock_owner`, see bk_named_log_writer_open().
 *
 * Set `again` when reopening the log after a failure. --fence is then ignored.
 * Also, --keep-count does not count the new ledger separately, so that
 * reopening does not make an old ledger expire.
 */
enum bk_status sink_open(struct bk_runtime *s, const struct options *o,
    bool again, const struct sink_events *events, void *arg,
    char lock_owner[BK_LOCK_OWNER_SIZE], struct sink **k);
void sink_free(struct sink *k);
/* Return the id of the named log, or -1 for a single ledger. */
int64_t sink_chain_id(const struct sink *k);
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
 * and unowned. This blocks, and logs errors. The caller frees `m` in any
 * case. */
enum bk_status claim_ledger(struct bk_runtime *s, const struct options *o,
    struct bk_ledger_meta *m, int32_t *version);

#endif
