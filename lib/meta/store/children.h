/*
 * children.h - the children of a node as they are now: read again after each
 * event, over new sessions, and where the node is still to come. Private to
 * lib/meta.
 */
#ifndef BK_CHILDREN_H
#define BK_CHILDREN_H

#include "meta/store/meta.h"

struct bk_children;

/* Called from the loop after each reading. BK_OK: reply has the children.
 * BK_ENONODE: the node is not there, and waited for. BK_ECANCELED: the store is
 * being closed. Anything else: it is tried again soon. */
struct bk_children *bk_children_new(struct bk_meta *meta, const char *path,
    bk_meta_cb *cb, void *arg);
/* NULL is fine; nothing is called after it. Also from within cb. */
void bk_children_free(struct bk_children *c);

/* Whether they are being read: what was told last may be old. */
bool bk_children_reading(const struct bk_children *c);

#endif
