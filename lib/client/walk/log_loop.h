/*
 * log_loop.h - the loop over the ledgers of a log, for bk-read and libbk.
 *
 * The loop visits the listed ledgers, and then those that the log has or gets after
 * them. It skips the excluded ledgers, and reports those that truncation has removed.
 */
#ifndef BK_LOG_LOOP_H
#define BK_LOG_LOOP_H

#include "client/walk/log_ranges.h"

/* The callbacks receive the loop's `arg`, and may block. */
struct bk_loop_ops {
	/* Return whether reading ends before the next ledger. */
	bool (*is_over)(void *arg);
	/* Replaces bk_walk_next_ledger() for the ledgers after the list. May be NULL. */
	enum bk_status (*next)(void *arg, uint64_t position,
	    struct bk_named_log_ledger *ledger);
	/* Called before a ledger is opened. */
	void (*opening)(void *arg, struct bk_named_log_ledger ledger);
	/* Read the walk's open ledger from its entry `next` on. */
	enum bk_status (*read)(void *arg, struct bk_named_log_ledger ledger);
	/* A ledger of the named log was deleted before or during read(). */
	void (*deleted)(void *arg);
};

struct bk_log_loop {
	const struct bk_log_ranges *ranges; /* The list may be empty. */
	const struct bk_loop_ops *ops;
	void *arg;
	/* The current ledger and its first entry to read. The index is at least
	 * ranges->n if the ledger is not listed. */
	struct bk_range_start at;
	uint64_t position; /* The position in the log at which to continue. */
	bool opens_all;    /* Excluded ledgers are visited too. */
};

/* Visit the ledgers until the log ends, the walk is stopped or an error occurs. */
enum bk_status bk_log_loop_run(struct bk_log_loop *l);
/* Return whether the current ledger is the last one, and is to be read only up to the
 * end that bk_ranges_find_end() has found. */
bool bk_log_loop_has_fixed_end(const struct bk_log_loop *l);

#endif
