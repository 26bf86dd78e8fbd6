/*
 * reclaim.h - gives back the space of what nobody needs: ledgers in which every
 * message was consumed, and is kept by no rule, leave the shard's chain and are
 * deleted. Where a run of closed ledgers is mostly dead, or small, what lives in
 * it is copied, in order, into one new ledger that takes its place in the chain by
 * one change of the shard's node; a crash before that costs an orphan, no message.
 *
 * Only positions that are stored count, if any can be (watermark.c). Ledgers from
 * the snapshot on stay, since they are replayed: who writes none for long has
 * as many as he rolls.
 */
#ifndef HUB_RECLAIM_H
#define HUB_RECLAIM_H

#include "hub-relay/index/index.h"

struct reclaim;

/* The lowest id of a topic that somebody may still want, by stored positions
 * and keep rules; UINT64_MAX: nothing of it. Also asked for numbers that have no
 * topic any more. */
typedef uint64_t reclaim_watermark_fn(void *arg, uint32_t topic);

/* NULL when out of memory. */
struct reclaim *reclaim_new(struct bk_client *c, struct claim *claim,
    struct log *log, struct index *ix, reclaim_watermark_fn *watermark,
    void *arg);
/* At any time; before index, log and claim. NULL is fine. */
void reclaim_free(struct reclaim *r);
/* One pass, which looks at so many stretches and copies at most one ledger; done()
 * from the loop. One at a time. Ledgers from this one on stay as they are. An error
 * has cost no message. */
void reclaim_run(struct reclaim *r, uint32_t ledger, bk_done_cb *done,
    void *arg);

#endif
