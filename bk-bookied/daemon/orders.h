/*
 * orders.h - orders given to this bookie through the metadata store (order.h):
 * which there are, and who does them. A standing order makes it read-only, as
 * an operator's word would.
 */
#ifndef BOOKIE_ORDERS_H
#define BOOKIE_ORDERS_H

#include "meta/bookie/order.h"

struct bookie;

struct orders;

/* Take orders from now on. ready as bk_orders_new()'s, with the bookie as its
 * argument's owner: what stood before has been carried out then. NULL when out
 * of memory. */
struct orders *orders_new(const struct bk_tree *tree, const char *bookie_id,
    struct bookie *b, bk_done_cb *ready, void *arg);
/* No more orders. */
void orders_stop(struct orders *o);
/* Only when the metadata store is closed. NULL is fine. */
void orders_free(struct orders *o);

/* For those who carry out an order: how far it is, and its end. */
void orders_progress(struct orders *o, uint64_t id, const char *text);
void orders_answer(struct orders *o, uint64_t id, enum bk_status status,
    const char *text);

#endif
