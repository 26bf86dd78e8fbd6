/*
 * log_cursor.h - returns the entries of a named log, or of one ledger, one at a
 * time and in order.
 *
 * A cursor reads ahead in its own fiber, by a few megabytes at most, so a call
 * that times out or is cancelled loses nothing. It changes no metadata, and
 * never returns an entry that a recovery could drop.
 */
#ifndef BK_LOG_CURSOR_H
#define BK_LOG_CURSOR_H

#include "client/walk/log_walk.h"

struct bk_log_cursor;

enum bk_log_start {
	BK_START_OLDEST,
	BK_START_END, /* after the last entry that is confirmed now */
	/* at `from`, which may also be directly after a ledger's last entry */
	BK_START_POSITION,
	BK_START_LAST, /* at the first of the `last` final entries */
};

struct bk_log_cursor_params {
	const char *name; /* copied; NULL to read only the ledger `ledger_id` */
	int64_t ledger_id;
	enum bk_log_start start;
	struct bk_entry_position from;
	int64_t last;
	/* With `has_since`, the entries that are dated before the Unix time `since_ms`
	 * are omitted, and do not count towards `last`. */
	bool has_since;
	int64_t since_ms;
	enum bk_follow_mode follow;
	/* How long to retry while bookies or the metadata store are unavailable,
	 * in nanoseconds. May be 0 or BK_FOREVER. */
	int64_t outage_limit;
	/* These two may be NULL, and must outlive the cursor. */
	const struct bk_password *password;
	struct bk_keyring *keyring;
	/* Called with the error once an outage has lasted for some seconds, and with
	 * BK_OK at its end. It must not close the cursor. May be NULL. */
	void (*outage)(void *arg, enum bk_status status);
	void *arg;
};

/*
 * Open a cursor, blocking. After a failure, *cursor is NULL. Errors include:
 *
 * - ENONAME: the named log does not exist.
 * - ENOLEDGER: the single ledger does not exist, or truncation has removed
 *   `from` from the named log.
 * - ENOENTRY: `from` is not in the log or ledger.
 */
enum bk_status bk_log_cursor_open(struct bk_client *c,
    const struct bk_log_cursor_params *params, struct bk_log_cursor **cursor);
/* Accepts NULL. No bk_log_cursor_next() may be in progress. */
void bk_log_cursor_close(struct bk_log_cursor *cursor);

enum bk_log_event {
	BK_CURSOR_ENTRY,
	/* Nothing arrived in time (ETIMEOUT), or the calling fiber was cancelled
	 * (ECANCELED). */
	BK_CURSOR_AGAIN,
	/* Entries are missing here, because truncation removed them or because
	 * they were given up as lost. The next call continues after the gap. */
	BK_CURSOR_TRUNCATED,
	BK_CURSOR_LOST,

	/* The events below are final: every later call repeats them. */

	/* All entries were returned. For a cursor that does not follow, these
	 * include all that were acknowledged before it was opened, unless their
	 * writer is still running and has not confirmed them. */
	BK_CURSOR_END,
	/* Like BK_CURSOR_END, but the last ledger is open and has more entries,
	 * which a crashed writer may have acknowledged. A recovery makes them
	 * readable. A cursor that follows waits for that instead. */
	BK_CURSOR_UNCONFIRMED,
	/* Reading failed. With BK_FOLLOW_NAME, ENONAME means that the log was
	 * deleted. */
	BK_CURSOR_FAILED,
};

struct bk_log_item {
	/* The entry's position. For any other event, the position of the
	 * first entry that was not read; its ledger_id is -1 if no ledger has
	 * been reached. */
	struct bk_entry_position position;
	struct bk_bytes data;  /* valid until the next call or the close */
	int64_t time_ms;       /* Unix milliseconds, or BK_TIME_UNKNOWN */
	enum bk_status status; /* for BK_CURSOR_AGAIN and BK_CURSOR_FAILED */
};

/* Get the next event, blocking for at most `timeout` nanoseconds, which may be
 * 0 or BK_FOREVER. Only one call may be in progress at a time. */
enum bk_log_event bk_log_cursor_next(struct bk_log_cursor *cursor,
    int64_t timeout, struct bk_log_item *item);

#endif
