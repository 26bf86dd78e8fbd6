/*
 * log_walk.h - the steps of reading a named log, or one ledger, in order.
 *
 * A walk opens the log, finds a position in it, opens its ledgers one at a time
 * and follows them as they grow. Its owner decides which steps to take, and
 * through struct bk_walk_ops where the entries go and how long to wait.
 * log_cursor.h is the simpler interface for reading every entry.
 *
 * All functions that return an enum bk_status block; see env/fiber.h.
 */
#ifndef BK_LOG_WALK_H
#define BK_LOG_WALK_H

#include "client/ledger/reader/readers_ahead.h"
#include "client/name/named_log.h"
#include "env/fiber.h"

/* The address of an entry, as a writer reports it. */
struct bk_entry_position {
	int64_t ledger_id, entry_id;
};

enum bk_follow_mode {
	BK_FOLLOW_NONE,
	BK_FOLLOW_WRITER, /* wait for entries until a writer ends the log */
	BK_FOLLOW_NAME,   /* also wait for later writers */
};

struct bk_walk_ops {
	/* Called with the result of every request. Return whether to repeat the
	 * request. May block. */
	bool (*retry)(void *arg, enum bk_status status);
	/* Read the entries of the walk's `reader` from `next` to `last`, with
	 * `options`, and advance `next`. May end early with BK_OK. */
	enum bk_status (
	    *read)(void *arg, int64_t last, struct bk_read_options *options);
	/* While following, wait() blocks until done() is called, and returns
	 * its status. If wait() returns earlier, the owner must close the
	 * ledger or the log for which the walk was waiting. */
	bk_done_cb *done;
	enum bk_status (*wait)(void *arg);
	/* The entries from `next` to `last` were given up as lost, and are
	 * skipped. */
	void (*lost)(void *arg, int64_t last);
	/* Truncation has removed ledgers before the walk reached them. */
	void (*truncated)(void *arg);
	/* Called with true before bk_walk_probe() reads, and with false
	 * afterwards. May block, and may be NULL. */
	void (*probing)(void *arg, bool begins);
};

/* The timestamps that bk_walk_probe() has read. The owner frees `items`. */
struct bk_probes {
	struct bk_probe {
		struct bk_entry_position at;
		int64_t time_ms;
	} * items;
	size_t n;
};

enum bk_tail_state {
	BK_TAIL_UNEXAMINED,
	BK_TAIL_PENDING,  /* A writer or a recovery may still decide the end. */
	BK_TAIL_COMPLETE, /* No entry after `last` was acknowledged. */
	BK_TAIL_IN_DOUBT, /* The bookies cannot show that. */
};

/* What bk_walk_examine_tail() has found out about an open ledger. */
struct bk_tail {
	enum bk_tail_state state;
	int64_t ledger_id,
	    last; /* No recovery can drop the entries up to `last`. */
};

/* The owner zeroes a walk and sets the members of the first group. */
struct bk_walk {
	struct bk_client *client;
	const struct bk_walk_ops *ops;
	void *arg;
	const char *name; /* NULL to read only the ledger `ledger_id` */
	const struct bk_password *password; /* see bk_reader_open() */
	struct bk_keyring *keyring;         /* decryption keys, or NULL */
	const char *bookie; /* read only from this bookie; may be NULL */
	enum bk_follow_mode follow;
	bool unconfirmed; /* also read entries that a recovery could drop */
	bool reads_tail;  /* count a dead writer's safe entries as confirmed */
	bool ciphertext;  /* accept an encrypted ledger without keys */
	const bool *stop; /* steps end early once *stop is true; may be NULL */
	/* An early walk rehearses the search for a period. It records its probes, so that
	 * the real walk need not repeat them, and it fails instead of reading a whole ledger. */
	bool is_early;
	struct bk_probes *probes; /* NULL unless there is an early walk */

	struct bk_named_log_reader *chain; /* the open log, or NULL */
	struct bk_reader *reader;          /* the open ledger, or NULL */
	int64_t ledger_id;                 /* the ledger last opened */
	int64_t next; /* the next entry to read; the owner sets the first */
	/* The ledger last opened has expired since a backup; see restored_log.h. */
	bool expired;
	bool found_end; /* that ledger is a restored one whose end is known */
	bool lacks_end; /* bk_walk_complete() has failed for that ledger */
	int64_t probed_time; /* timestamp of the entry last probed */
	struct bk_event confirmed;
	struct bk_tail tail;
	struct bk_readers_ahead *ahead; /* see bk_walk_expect(); may be NULL */
	struct bk_reader *kept;         /* see bk_walk_keep_ledger(), or NULL */
	int64_t kept_id;
	/* The owner has announced all ledgers. bk_walk_expect() clears this. */
	bool expects_all;
	int64_t opened_at, kept_opened_at; /* of `reader` and `kept` */
};

static inline bool
bk_walk_is_stopped(const struct bk_walk *w)
{
	return (w->stop != NULL && *w->stop);
}

/* Call this before and after a read that does not go through ops->read. */
static inline void
bk_walk_announce(const struct bk_walk *w, bool begins)
{
	if (w->ops->probing != NULL)
		w->ops->probing(w->arg, begins);
}

/* Return whether an error means that bookies or the metadata store are
 * unavailable, so that a later retry may succeed. */
bool bk_is_outage(enum bk_status status);

/* Open the log unless it is open, or check that the single ledger can be opened.
 * Return ENONAME or ENOLEDGER if it does not exist. */
enum bk_status bk_walk_open(struct bk_walk *w);
/* Close the ledger and the log, and cancel their requests. */
void bk_walk_close(struct bk_walk *w);
/* Return ENOLEDGER if the ledger has been deleted or has expired. The reader of a parked
 * ledger may be partial; see bk_reader_open_partial(). */
enum bk_status bk_walk_open_ledger(struct bk_walk *w, int64_t ledger_id);
void bk_walk_close_ledger(struct bk_walk *w);
/* Close the open ledger and open it again, to find its present end. */
enum bk_status bk_walk_reopen_ledger(struct bk_walk *w);
/* Like bk_walk_close_ledger(), but reuse the reader if the ledger is opened again
 * soon. */
void bk_walk_keep_ledger(struct bk_walk *w);
/* Announce the ledgers that will be opened next, so that they are opened ahead.
 * The arguments are those of struct bk_readers_plan. This does not block. */
void bk_walk_expect(struct bk_walk *w, int64_t *ids, size_t n,
    bool reads_entries, size_t max_width);

/* Find the first ledger whose index in the log is at least `index`. A single
 * ledger has the index 0. Return ENOENTRY if there is none. */
enum bk_status bk_walk_ledger_at(struct bk_walk *w, uint64_t index,
    struct bk_named_log_ledger *ledger);
/* Like bk_walk_ledger_at(), but report truncated ledgers, and wait for the
 * ledger if the walk follows the log. With BK_FOLLOW_NAME, return ENONAME once
 * the log has been deleted or replaced. */
enum bk_status bk_walk_next_ledger(struct bk_walk *w, uint64_t index,
    struct bk_named_log_ledger *ledger);
/* Find the ledger that contains `at`, which may also be the position directly
 * after the ledger's last entry. Return ENOLEDGER if truncation has removed the
 * position, and ENOENTRY if it is not in the log. */
enum bk_status bk_walk_locate(struct bk_walk *w, struct bk_entry_position at,
    struct bk_named_log_ledger *ledger);

/* The functions below need an open ledger. */

/* If the reader is partial, find the ledger's end or fail. Call this before concluding
 * that an entry after the LAC does not exist. */
enum bk_status bk_walk_complete(struct bk_walk *w);
/* Return BK_OK if a bookie has this entry, confirmed or not, and set
 * w->probed_time, to the authenticated time if the entry has one. */
enum bk_status bk_walk_probe(struct bk_walk *w, int64_t entry);
/* Check that entry 0 exists and can be decrypted. */
enum bk_status bk_walk_check_key(struct bk_walk *w);
/* Find the last entry that may be read now. After an error, *last is the last
 * entry known to exist. */
enum bk_status bk_walk_last(struct bk_walk *w, int64_t *last);

/* With w->reads_tail, apply bk_reader_confirm_tail() if the ledger's writer is dead.
 * bk_walk_open_ledger() calls this, and reuses the result for the same ledger. */
enum bk_status bk_walk_examine_tail(struct bk_walk *w);

enum bk_ledger_end {
	/* All entries are confirmed, or the writer is known to be running. */
	BK_END_CONFIRMED,
	BK_END_UNCONFIRMED, /* The writer may still confirm the last entries. */
	BK_END_ABANDONED,   /* The writer has died, and they are in doubt. */
};

/*
 * Give the writer up to two seconds to confirm the entries that the bookies had
 * when the ledger was opened. Those that stay unconfirmed may have been
 * acknowledged, and only a recovery can decide that. After an error the ledger
 * is closed as by bk_walk_close_ledger().
 */
enum bk_status bk_walk_confirm_end(struct bk_walk *w, enum bk_ledger_end *end);
/* Return whether a recovery closed the ledger without finding its true end, so
 * that later entries may have been lost. */
bool bk_walk_end_is_lost(const struct bk_walk *w);
/* Read the entries from w->next to `last`, which the caller knows to be safe to
 * read. */
enum bk_status bk_walk_read_to(struct bk_walk *w, int64_t last);
/* Read the entries from w->next to `limit` that may be read now. A partial reader
 * delivers its entries, and then needs bk_walk_complete() unless `limit` was reached. */
enum bk_status bk_walk_read(struct bk_walk *w, int64_t limit);
/* Return whether the walk follows and the ledger may get more entries up to
 * `limit`. */
bool bk_walk_expects_more(const struct bk_walk *w, int64_t limit);
/* Wait for entries and read them, as long as bk_walk_expects_more() is true. */
enum bk_status bk_walk_follow(struct bk_walk *w, int64_t limit);

#endif
