/* duplicate.h - compare an added entry with the stored entry of the same id. */
#ifndef BOOKIE_DUPLICATE_H
#define BOOKIE_DUPLICATE_H

#include "base/buf.h"

enum duplicate {
	DUPLICATE_SAME,     /* The payloads are equal. */
	DUPLICATE_REPLACES, /* A recovery add may replace the stored entry. */
	DUPLICATE_CONFLICT, /* The add must be refused. */
};

/* Decide how to handle an add whose entry id is already stored. Entries of
 * different lengths always conflict. */
enum duplicate duplicate_compare(struct bk_bytes stored, struct bk_bytes added);

#endif
