/*
 * page_gap.h - skips the missing pages of a chain.
 *
 * The record of a chain can claim any number of ledgers. With this module, the effort of a
 * loop over its pages is bounded by the pages that exist.
 */
#ifndef BK_PAGE_GAP_H
#define BK_PAGE_GAP_H

#include "meta/chain/chain.h"

/* Advance *page, which was found missing, to the next page that may exist, or else to a page
 * that begins at or after the position `end`. Blocks. */
enum bk_status bk_chain_skip_gap(const struct bk_tree *t, int64_t chain_id,
    uint64_t end, uint64_t *page);

#endif
