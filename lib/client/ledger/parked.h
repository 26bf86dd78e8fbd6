/*
 * parked.h - the note with which a writer leaves the last ledger of a named log
 * open for the next writer; see bk-disk(5).
 *
 * A parked ledger is a finished write: every entry up to the note's is confirmed,
 * and no writer can add one before it has removed the note by compare-and-set.
 *
 * If the metadata store was rolled back, however, the bookies may have acknowledged
 * entries after the note's. So never close a ledger, or delete it for its age, on
 * the strength of its note, and ask the bookies for its end before you report one.
 *
 * To close a parked ledger, call bk_recover(), which keeps the note's times if the
 * ledger does end there. That is safe without the writer lock: a writer that has
 * just claimed the ledger continues in a new one, as it does after a repair.
 */
#ifndef BK_PARKED_H
#define BK_PARKED_H

#include "client/ledger/ledger_times.h"

struct bk_chain;

/* The value is "1 ENTRIES LENGTH MIN MAX ASCENDING PARKED", where 1 is the version.
 * In a lagged ledger, " LAG" follows. */
#define BK_PARKED_KEY "bk.parked"
/* The random token that replaces the note while a later writer has the ledger. */
#define BK_CLAIM_KEY "bk.claim"
/* A ledger of this length is due as early as one that is never parked. */
#define BK_PARKED_LARGE ((int64_t)16 << 20)

struct bk_parked {
	int64_t last_entry, length; /* as in the metadata of a closed ledger */
	struct bk_ledger_times times;
	/* the writer's time by which all entries were stored */
	int64_t parked_ms;
};

/* Return whether the ledger is parked, and if so fill *note, which may be NULL. A
 * ledger that is in recovery, is marked as restored, or has a note of an unknown
 * version is not parked. */
bool bk_parked_get(const struct bk_ledger_meta *m, struct bk_parked *note);
/* Return 0, or -1 as bk_ledger_meta_set_custom() does. */
int bk_parked_set(struct bk_ledger_meta *m, const struct bk_parked *note);
/* If the ledger is parked, change `m` as if its writer had closed it, and return
 * true. The result must never be stored. */
bool bk_parked_view_closed(struct bk_ledger_meta *m);

/* Return the age in milliseconds at which a reusable ledger of this length is due
 * to be closed, given the settings of its log. */
int64_t bk_parked_age_limit(const struct bk_chain *log, int64_t length);
/* Return whether the ledger is parked and should be closed at the Unix time now_ms.
 * A wrong clock can close it early, or delay that by at most the age limit. */
bool bk_parked_is_due(const struct bk_ledger_meta *m,
    const struct bk_chain *log, int64_t now_ms);

/* The functions below are for a recovery. */

/* Like bk_parked_get(), whatever the state of the ledger. `note` must not be NULL. */
bool bk_parked_decode(const struct bk_ledger_meta *m, struct bk_parked *note);
/* Remove the note of the closed ledger `m`. Keep its times if it was up to date. */
void bk_parked_retire(struct bk_ledger_meta *m);

#endif
