/* order_impl.h - what the files order*.c share. Private to lib/meta. */
#ifndef BK_ORDER_IMPL_H
#define BK_ORDER_IMPL_H

#include "meta/bookie/order.h"

/* A bookie's node for orders, and with name (may be "") a child of it; "" when
 * too long. */
void bk_order_path(const struct bk_tree *tree, const char *bookie_id,
    const char *name, char path[BK_PATH_MAX + 1]);
/* Whether a child is a single order. */
bool bk_order_is_single(const char *name);
/* The standing order a child is, or 0. */
unsigned bk_standing_of(const char *name);

#endif
