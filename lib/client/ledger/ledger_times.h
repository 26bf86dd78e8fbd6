/*
 * ledger_times.h - the summary of its entries' timestamps that a writer stores
 * in a ledger's metadata when it closes the ledger.
 *
 * A clock can be set back, so timestamps need not ascend from one ledger of a
 * named log to the next. The summary tells a reader how far back they do
 * ascend, and so which ledgers it may search by bisection. A ledger has no
 * summary if it is open, was closed by a recovery, or was written without one.
 */
#ifndef BK_LEDGER_TIMES_H
#define BK_LEDGER_TIMES_H

#include "meta/codec/ledger_meta.h"

/* The key of the custom metadata. Its value is "MIN MAX ASCENDING", followed
 * by " LAG" in a lagged ledger. */
#define BK_TIMES_KEY "bk.times"
/* This key marks a ledger whose timestamps come from its entries' text, and so can
 * precede its creation. The value is the time at which its writer closed it, or 0. */
#define BK_LINE_TIMES_KEY "bk.line-times"
/* The summaries of earlier ledgers; see client/name/earlier.h and bk-wire(7). */
#define BK_EARLIER_KEY "bk.earlier"
/* This lag allows any order, and can be multiplied without an overflow. */
#define BK_LAG_MAX (INT64_C(1) << 50)

struct bk_ledger_times {
	/* The lowest and the highest timestamp, in Unix milliseconds. */
	int64_t min_ms, max_ms;
	/* The number of consecutive ledgers, ending with this one, in which
	 * timestamps never decrease. It is 0 if they decrease in this one. */
	int64_t ascending;
	/* The most by which an entry is older than an earlier one, or 0 if unknown. */
	int64_t lag_ms;
};

/* Decode up to `max` numbers of a custom key into consecutive int64_t objects. They are
 * decimal, not negative, and separated by spaces. Return how many were valid. */
size_t bk_ledger_numbers_get(const struct bk_ledger_meta *m, const char *key,
    void *numbers, size_t max);
/* Store n > 0 such numbers. Return 0, or -1 as bk_ledger_meta_set_custom() does. */
int bk_ledger_numbers_set(struct bk_ledger_meta *m, const char *key,
    const void *numbers, size_t n);

/* Return false, and zero *t, if the ledger has no valid summary. */
bool bk_ledger_times_get(const struct bk_ledger_meta *m,
    struct bk_ledger_times *t);
/* Return 0, or -1 as bk_ledger_meta_set_custom() does. */
int bk_ledger_times_set(struct bk_ledger_meta *m,
    const struct bk_ledger_times *t);
/* Return whether timestamps are known never to decrease within the ledger. */
bool bk_ledger_times_ascend(const struct bk_ledger_meta *m);
/* Return the lag that the ledger was created with (BK_LAG_KEY), or 0. */
int64_t bk_ledger_declared_lag(const struct bk_ledger_meta *m);
/* Return 0, or -1 as bk_ledger_meta_set_custom() does. */
int bk_ledger_declare_lag(struct bk_ledger_meta *m, int64_t lag_ms);
/* Like bk_ledger_declared_lag(), but prefer the actual lag from the summary. */
int64_t bk_ledger_lag(const struct bk_ledger_meta *m);

bool bk_ledger_has_line_times(const struct bk_ledger_meta *m);
/* Return 0, or -1 as bk_ledger_meta_set_custom() does. */
int bk_ledger_mark_line_times(struct bk_ledger_meta *m, int64_t closed_ms);
/* Return the writer's time by which all entries were stored, or -1 if unknown. */
int64_t bk_ledger_stored_ms(const struct bk_ledger_meta *m);

#endif
