/*
 * children.h - keep track of the children of a node. Private to lib/meta.
 *
 * The list is read again after each watch event, including session expiry. If
 * the node does not exist yet, the watcher waits for it to be created.
 */
#ifndef BK_CHILDREN_H
#define BK_CHILDREN_H

#include "meta/store/meta.h"

struct bk_children;

/*
 * Start watching. cb is called from the loop after each read, with the status:
 *
 * - BK_OK: the reply holds the children.
 * - BK_ENONODE: the node does not exist, and the watcher waits for it.
 * - BK_ECANCELED: the store is closing.
 * - Any other error: the read is retried after a short delay.
 */
struct bk_children *bk_children_new(struct bk_meta *meta, const char *path,
    bk_meta_cb *cb, void *arg);
/* Stop watching; no callback follows. Accepts NULL and may be called from
 * cb. */
void bk_children_free(struct bk_children *c);

/* Return whether a request for the list of children is pending. If so, the list
 * last passed to the callback may be out of date. */
bool bk_children_reading(const struct bk_children *c);

#endif
