/*
 * holdings.h - finds the entries that the bookies of a ledger hold, after a read has failed.
 *
 * The bookies' entry lists show which entries are worth reading, so the effort does not depend
 * on the ids in the metadata. An entry is skipped only if all its bookies report it missing or
 * damaged. A bookie that has no cookie is not part of the cluster, and holds nothing.
 *
 * All functions but holdings_fini() block.
 */
#ifndef LEDGER_BACKUP_HOLDINGS_H
#define LEDGER_BACKUP_HOLDINGS_H

#include "client/core/credentials.h"
#include "env/fiber.h"
#include "wire/bookie/batch.h"

/* The caller sets the members of the first group, and zeroes the others. */
struct holdings {
	struct bk_client *c;
	int64_t ledger_id;
	const struct bk_ledger_meta *meta;
	const struct bk_ledger_keys *keys;
	int64_t last; /* Later entries are ignored. */

	struct holder *holders;
	struct bk_event ready;
};

/* Set *entry to the first intact entry at or after `from`, or to NULL if there is none. It is
 * valid until the next call. Fail if only a bookie that cannot be asked might supply an entry. */
enum bk_status holdings_next(struct holdings *h, int64_t from,
    const struct bk_batch_entry **entry);
/* Set *last to the highest entry that a bookie of the last fragment lists, or to -1.
 * *is_certain is false if those bookies may have had later entries. */
enum bk_status holdings_end(struct holdings *h, int64_t *last,
    bool *is_certain);
void holdings_fini(struct holdings *h);

#endif
