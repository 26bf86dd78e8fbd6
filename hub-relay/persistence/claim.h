/*
 * claim.h - our hold on a shard: its node in the store, changed only by us, one
 * compare-and-set at a time. Whoever takes the shard from us makes the next
 * change fail, and that is the end of the claim (EFENCED).
 *
 * Callbacks come from the loop, once for each call; only ENOMEM of claim_take()
 * may come at once. A change whose answer is lost is looked after until it is
 * known what became of it: while the store is away nobody can take the shard.
 */
#ifndef HUB_CLAIM_H
#define HUB_CLAIM_H

#include "meta/hub/hub_tree.h"

struct claim;

typedef void claim_cb(void *arg, enum bk_status status, struct claim *c);

/* Become the owner of a shard whose node is as was read (version -1: there is
 * none yet); at is copied. EVERSION: somebody was faster. Whether the old owner
 * may lose it is for the caller to know. The old owner's epoch + 1 is ours.
 * Returns what claim_free() gives up with; on an error it is gone when cb, with
 * NULL, is called. */
struct claim *claim_take(const struct bk_tree *t, uint32_t shard,
    const struct bk_shard *at, int32_t version, const char *hub_id,
    claim_cb *cb, void *arg);
/* Forget it (crash-like); no callbacks after. NULL is fine. */
void claim_free(struct claim *c);

uint32_t claim_shard(const struct claim *c);
/* The node as it is now. Valid until the loop turns. */
const struct bk_shard *claim_at(const struct claim *c);

/* Returns how many milliseconds the metadata store's clock is provably ahead of
 * the local clock (negative: behind). To be called when the claim is taken. */
int64_t claim_clock_offset(const struct claim *c);

/* The last entry that former owners have left, or none: the next change of the node
 * says so too, which comes before the first entry of our own. */
void claim_set_term_start(struct claim *c, struct bk_shard_place before);

/* Change it: change() gets a private copy to work on, from the loop, when the
 * changes asked for before are done; false: nothing is to be written after all.
 * Then cb: BK_OK; EFENCED: the shard has another owner; ETOOBIG: its node would
 * be; ENOMEM. After the last two the node is as it was; after EFENCED the other
 * owner may have got it with the change. */
typedef bool claim_change_fn(void *arg, struct bk_shard *s);
void claim_change(struct claim *c, claim_change_fn *change, bk_done_cb *cb,
    void *arg);
/* Forget the changes asked for with this arg: none of their functions is called
 * any more. What is on its way may still be done. */
void claim_cancel(struct claim *c, const void *arg);
/* Give the shard up: owner "", then free the claim, then cb. BK_OK also when
 * somebody else has it already; ESTORE when the store does not answer for some
 * seconds: its session ends, and with it what we had. */
void claim_release(struct claim *c, bk_done_cb *cb, void *arg);

#endif
