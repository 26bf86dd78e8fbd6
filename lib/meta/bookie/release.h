/*
 * release.h - recognizes bookies of unsupported releases, and refuses to work beside
 * those that could lose data.
 */
#ifndef BK_RELEASE_H
#define BK_RELEASE_H

#include "meta/bookie/registry.h"

#define BK_OLDEST_SUPPORTED "0.7.0"

/* Return whether a bookie that announces `version` is older than BK_OLDEST_SUPPORTED. Apache's
 * bookies announce none. */
bool bk_release_is_unsupported(const char *version);

/* A bookie of release 0.2.0 or older erases the history of the clock, and then expires
 * entries early. If one is registered, block until the registration of a dead one would
 * have expired. Return BK_OK once none is left, or log the bookie and return BK_EBADVERSION.
 * With `checks_unversioned`, also look for release 0.1.0, at the cost of one round trip for
 * each of Apache's bookies. Any other error of the metadata store is left to later requests. */
enum bk_status bk_release_refuse_unsafe(const struct bk_tree *tree,
    const struct bk_registry *registry, bool checks_unversioned);

#endif
