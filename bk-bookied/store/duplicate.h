/* duplicate.h - compare an added entry with the stored entry of the same id. */
#ifndef BOOKIE_DUPLICATE_H
#define BOOKIE_DUPLICATE_H

#include "base/buf.h"
#include "crypto/digest.h"

enum duplicate {
	/* The added entry has the same payload as the stored entry. */
	DUPLICATE_SAME,
	DUPLICATE_REPLACES, /* A recovery add may replace the stored entry. */
	/* The entries differ, so the add must be refused. */
	DUPLICATE_CONFLICT,
};

/* Decide how to handle an add whose entry id is already stored. Entries of
 * different lengths always conflict. */
enum duplicate duplicate_compare(struct bk_bytes stored, struct bk_bytes added);
/* Like duplicate_compare(), if the ledger's digest type and password are known. The result is
 * DUPLICATE_SAME if both entries are intact and have one payload, and otherwise a conflict. */
enum duplicate duplicate_verify(const struct bk_digester *d, int64_t ledger_id,
    struct bk_bytes stored, struct bk_bytes added);

#endif
