/*
 * receipts.h - numbers the messages of several topics in the order of their arrival, so
 * that one number, a receipt, can acknowledge all messages up to it.
 */
#ifndef BK_RECEIPTS_H
#define BK_RECEIPTS_H

#include "client/subscriber/subscriber.h"

/* Zero the struct, and set `base` to bk_receipts_base(). */
struct bk_receipts {
	struct bk_buf runs; /* The unacknowledged messages. */
	uint64_t base;      /* All receipts are above this value. */
	uint64_t used;      /* The last receipt, minus `base`. */
};

/* Return a random start for a handle's receipts, so that neither a message id nor
 * a receipt of another handle is mistaken for one of them. */
uint64_t bk_receipts_base(void);
void bk_receipts_fini(struct bk_receipts *r);
/* Return the receipt of a topic's next message, or 0 if out of memory. Its distance from
 * the id stays the same while no other topic intervenes. */
uint64_t bk_receipts_add(struct bk_receipts *r, struct bk_sub_topic *t,
    uint64_t id);
/* Remove the messages up to `receipt`, and pass the last id of each run of one topic's
 * messages to visit(). */
void bk_receipts_take(struct bk_receipts *r, uint64_t receipt,
    void (*visit)(struct bk_sub_topic *t, uint64_t id));
/* Forget a topic's messages from the receipt `from` on, so that no receipt covers them. */
void bk_receipts_forget(struct bk_receipts *r, const struct bk_sub_topic *t,
    uint64_t from);

#endif
