/*
 * generation.h - the generation of a bookie's manifest, kept as decimal text in
 * the metadata node ROOT-bk/generations/BOOKIE. It reveals that all directories
 * were restored from an older copy, which no local file can show.
 */
#ifndef BOOKIE_GENERATION_H
#define BOOKIE_GENERATION_H

#include "meta/ledger/ledger_tree.h"

/* Read the generation, which is 0 if none is stored. This runs the loop until
 * the response arrives, and logs a failure. */
enum bk_status generation_read(struct bk_loop *loop, const struct bk_tree *tree,
    const char *bookie_id, uint64_t *generation);
/* Store the generation, or delete it if it is 0. This runs the loop until the
 * response arrives, and logs a failure. */
enum bk_status generation_write(struct bk_loop *loop,
    const struct bk_tree *tree, const char *bookie_id, uint64_t generation);
/* Update the stored generation without waiting. A failure leaves a lower
 * generation, which is safe: only a higher one makes a start report a loss. */
void generation_update(const struct bk_tree *tree, const char *bookie_id,
    uint64_t generation);

#endif
