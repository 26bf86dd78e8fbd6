/*
 * recover.h - recovers a ledger whose writer did not close it: fences the
 * bookies, finds the last entry, writes the unconfirmed entries to an ack
 * quorum and closes the ledger.
 *
 * A recovery keeps every entry that the writer acknowledged, and stores the
 * exact ledger length, which it reads from the last entry. It is safe to repeat,
 * to run concurrently with another recovery, and to kill at any moment.
 */
#ifndef BK_RECOVER_H
#define BK_RECOVER_H

#include "client/core/client.h"

/*
 * Recover a ledger, blocking. It succeeds without changes if it is closed. A
 * wrong password fails with EUA before anything is fenced; a NULL password
 * selects the one stored in the metadata.
 *
 * If too few bookies respond, the recovery requests that local bookies be
 * started and retries for replace_timeout. If enough respond by then, a last attempt
 * follows, whose fence waits for slow syncs. The recovery then fails, typically with
 * EUNDECIDED or ENOTENOUGH, and logs the bookies that it lacked. If it had begun to
 * fence, the ledger stays IN_RECOVERY until a later recovery succeeds.
 *
 * *last_entry and *length describe the closed ledger, even if another client
 * closed it first. After an error they are -1 and 0. Either may be NULL.
 */
enum bk_status bk_recover(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, int64_t *last_entry, int64_t *length);
/* Like bk_recover(), for a user's request to close the ledger. The writer of a
 * named log continues in a new ledger after bk_recover(), but fails after this
 * call, which adds BK_STOP_KEY to the ledger's custom metadata. */
#define BK_STOP_KEY "bk.stop"
enum bk_status bk_recover_and_stop(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, int64_t *last_entry, int64_t *length);
/* Like bk_recover_and_stop(), for a caller that continues with bk_recover_lossy() if
 * bookies are lacking. They are not logged. */
enum bk_status bk_recover_before_loss(struct bk_client *c, int64_t ledger_id);
/*
 * Like bk_recover_and_stop(), but accept data loss in two cases. A bookie that is
 * unregistered and does not respond counts as empty, so entries that only it
 * had are lost. An entry that is damaged in every replica is skipped. The
 * ledger is closed at the last readable entry. If either case occurred, that
 * entry's id is recorded in the custom metadata BK_LOST_END_KEY; see lost.h.
 *
 * A confirmed entry stays in the ledger even if it is unreadable. If the ledger
 * ends with such an entry, it is closed with the length 0, and BK_LOST_END_KEY
 * is set too.
 */
enum bk_status bk_recover_lossy(struct bk_client *c, int64_t ledger_id,
    int64_t *last_entry, int64_t *length);
/* Like bk_recover(), but stop before the first change. Return BK_OK if the
 * recovery could begin, or if the ledger is closed. `known` is the ledger's metadata
 * if the caller has just read it, or else NULL. */
enum bk_status bk_recover_check(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, const struct bk_ledger_meta *known);

/* A parked ledger, the last entry of its note, and the store's date of that note. */
struct bk_due_ledger {
	int64_t id, last_entry, parked_ms;
};

/* Like bk_recover(), but succeed without a change if the ledger has been claimed or
 * deleted. If it ends at its note, it expires as if it had been closed at `parked_ms`. */
enum bk_status bk_recover_parked(struct bk_client *c,
    const struct bk_due_ledger *due);

#endif
