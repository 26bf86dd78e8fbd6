/*
 * possible_size.h - recognizes a size that no ledger can have.
 *
 * A ledger's number of entries and its length are only what its writer has stated.
 */
#ifndef BK_POSSIBLE_SIZE_H
#define BK_POSSIBLE_SIZE_H

#include <stdint.h>

/* A ledger has at most this many entries and bytes (64 PiB). Multiplied by any write
 * quorum, the value still fits into an int64_t. */
#define BK_LEDGER_SIZE_MAX (INT64_C(1) << 56)

/* No entry exceeds INT32_MAX bytes, the largest frame of the protocol. */
static inline bool
bk_size_is_possible(int64_t entries, int64_t length)
{
	return (entries <= BK_LEDGER_SIZE_MAX && length >= 0 &&
	    length <= BK_LEDGER_SIZE_MAX && length / INT32_MAX <= entries);
}

#endif
