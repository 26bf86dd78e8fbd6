/*
 * generation.h - stores a copy of the bookie's manifest generation in the
 * metadata store, as decimal text in the node ROOT-bk/generations/BOOKIE.
 *
 * The generation is a counter in the bookie's manifest file that grows while
 * the bookie runs. A local value below the stored copy reveals that the
 * directories were restored from an old backup. The copy cannot be kept in a
 * local file, because a restore would roll that file back too.
 */
#ifndef BOOKIE_GENERATION_H
#define BOOKIE_GENERATION_H

#include "meta/ledger/ledger_tree.h"

/* Read the bookie's manifest generation from the metadata store. The value is 0
 * if none is stored. Run the event loop until the response arrives. Failures
 * are logged. */
enum bk_status generation_read(struct bk_loop *loop, const struct bk_tree *tree,
    const char *bookie_id, uint64_t *generation);
/* Write the bookie's manifest generation to the metadata store, or delete the
 * stored value if `generation` is 0. Run the event loop until the response
 * arrives. Failures are logged. */
enum bk_status generation_write(struct bk_loop *loop,
    const struct bk_tree *tree, const char *bookie_id, uint64_t generation);
/* Update the stored generation without waiting for the response. A failed
 * update is safe: startup reports data loss only if the stored generation is
 * higher than the local one. */
void generation_update(const struct bk_tree *tree, const char *bookie_id,
    uint64_t generation);

#endif
