/*
 * last_ledger.h - lets the last ledger of a named log expire.
 *
 * A log always keeps a last ledger, which passes the password, the need for
 * encryption and the shippers' positions on to the next writer. An expired last
 * ledger is therefore replaced with a placeholder: an empty, closed ledger. That
 * exists only in the metadata store, so it needs no writable bookie.
 *
 * All functions block.
 */
#ifndef BK_LAST_LEDGER_H
#define BK_LAST_LEDGER_H

#include "client/name/named_log.h"

/* What bk_last_ledger_expire() may do. The first two levels only report.
 * From BK_EXPIRE_METADATA on, each level includes the previous one. */
enum bk_expire_level {
	BK_EXPIRE_DRY_RUN, /* only report a closed ledger that has expired */
	/* also report an open ledger whose first entries have expired */
	BK_EXPIRE_PREVIEW,
	BK_EXPIRE_METADATA, /* replace a ledger if that needs no bookie */
	/* also read entries, and recover the ledger of a writer that has ended */
	BK_EXPIRE_RECOVER,
	/* Also fence a writer that has lost its lock and has added no entry
	 * within the age limit, or whose clock has jumped ahead. Such a writer may
	 * still be running. */
	BK_EXPIRE_FENCE,
};

/*
 * Replace and delete the last ledger of a log if all its entries are older than
 * the log's age limit, unless a writer has the lock. `expiry` is the result of
 * bk_named_log_find_expired() for the log's own limits; at the levels that only
 * report, it may be for other limits. *id becomes the expired
 * ledger, or -1. Return BK_ESEALED if the ledger has to stay because only its
 * encrypted last entry tells how far the systemd journal is stored.
 */
enum bk_status bk_last_ledger_expire(struct bk_client *c, const char *name,
    const struct bk_expiry *expiry, enum bk_expire_level level, int64_t *id);

/* The explanation of that result for the user. */
#define BK_LAST_LEDGER_SEALED \
	"the last ledger has expired, but is kept because its encrypted last " \
	"entry has the journal's position; run bk-journal again"

/* Create a placeholder to follow the closed ledger `previous`. It gets the
 * custom metadata of `custom`, and its creation time if it has one. The caller
 * appends it to the log. */
enum bk_status bk_placeholder_create(const struct bk_tree *tree,
    const struct bk_ledger_meta *previous, const struct bk_ledger_meta *custom,
    int64_t *id);

#endif
