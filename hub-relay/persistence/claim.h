/*
 * claim.h - this hub's exclusive ownership of one shard.
 *
 * A shard's node in the metadata store records its owner, its epoch and its
 * ledgers. Only the owner changes the node, one compare-and-set at a time. When
 * another hub takes the shard, the next change fails with BK_EFENCED and the
 * claim is over.
 *
 * Callbacks run from the event loop. Only BK_ENOMEM may be reported before the
 * call returns. If the response to a change is lost, the claim retries until it
 * knows the outcome. That is safe because no other hub can take the shard while
 * the metadata store is unreachable.
 */
#ifndef HUB_CLAIM_H
#define HUB_CLAIM_H

#include "meta/hub/hub_tree.h"

struct claim;

/*
 * Become the owner of a shard, and increase its epoch by one. The caller must
 * have checked that the old owner may be replaced.
 *
 * `at` and `version` are the content and version of the shard's metadata node,
 * as the caller read them. `at` is copied, and `version` is -1 if there is no
 * node.
 *
 * Blocks. After an error, *claim is NULL. The error is BK_EVERSION if another
 * hub changed the node first.
 */
enum bk_status claim_take(const struct bk_tree *t, uint32_t shard,
    const struct bk_shard *at, int32_t version, const char *hub_id,
    struct claim **claim);
/* Free the claim without releasing the shard. No callback follows. c may be
 * NULL. */
void claim_free(struct claim *c);

uint32_t claim_shard(const struct claim *c);
/* Return the current content of the shard's metadata node. The pointer is valid
 * until the next loop iteration. */
const struct bk_shard *claim_at(const struct claim *c);

/*
 * Estimate how many milliseconds the metadata store's clock is ahead of the
 * local clock. The result is negative if the store's clock is behind. The
 * estimate may be closer to 0 than the true difference, but never further from
 * 0. It uses the store's timestamp of the last metadata write, so call this
 * right after the shard is acquired.
 */
int64_t claim_clock_offset(const struct claim *c);
/* Base that estimate on a later reading of the store's clock, which began at the local time
 * `began_ms`. */
void claim_set_clock(struct claim *c, int64_t began_ms, int64_t store_ms);

/* Record where this hub's part of the log begins. `before` is the position of
 * the last entry that earlier owners wrote, with ledger 0 if there is none. The
 * position is saved with the next update of the shard's metadata, which always
 * precedes this hub's first entry. */
void claim_set_term_start(struct claim *c, struct bk_shard_position before);

/*
 * Queue a change of the node. After all earlier changes, change() is called
 * from the event loop to edit a private copy; it returns false if there is
 * nothing to write. Then cb gets one of these results:
 *
 * - BK_OK.
 * - BK_EFENCED: another hub owns the shard. The change may have been applied.
 * - BK_ETOOBIG: the node would be too large. It is unchanged.
 * - BK_ENOMEM: the node is unchanged.
 */
typedef bool claim_change_fn(void *arg, struct bk_shard *s);
void claim_change(struct claim *c, claim_change_fn *change, bk_done_cb *cb,
    void *arg);
/* Like claim_change(), but block and return the result. If the wait fails, a
 * write that is already in progress may still take effect. The caller's fiber
 * must be cancelled before the claim is freed. */
enum bk_status claim_update(struct claim *c, claim_change_fn *change,
    void *arg);
/* Remove the owner from the shard's node, free the claim, and then call `cb`.
 * The result is BK_OK even if another hub already owns the shard. It is
 * BK_ESTORE if the metadata store does not respond for several seconds. The
 * shard then becomes free when this hub's metadata session expires. `cb` is
 * not called if the store is closed first. */
void claim_release(struct claim *c, bk_done_cb *cb, void *arg);

#endif
