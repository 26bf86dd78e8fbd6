/*
 * bloom.h - a Bloom filter of the ledger ids in an index file. It uses ten
 * bits per ledger, in blocks of one cache line. About 1% of lookups are false
 * positives, and there are no false negatives.
 */
#ifndef BOOKIE_BLOOM_H
#define BOOKIE_BLOOM_H

#include <stddef.h>
#include <stdint.h>

#define BLOOM_BLOCK 64

/* Return the filter size for nledgers ledgers, a multiple of BLOOM_BLOCK. */
size_t bloom_size(size_t nledgers);
/*
 * Add a ledger id to `filter`, an array of `size` bytes that must be zeroed
 * before the first call.
 */
void bloom_add(uint8_t *filter, size_t size, int64_t ledger_id);
bool bloom_may_contain(const uint8_t *filter, size_t size, int64_t ledger_id);

#endif
