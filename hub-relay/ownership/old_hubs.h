/*
 * old_hubs.h - keeps hubs whose feature level is too low out of the region.
 *
 * Such a hub would ignore the pauses and limits of the shards that it owns. A hub does not
 * start while one is registered. If one starts later, the running hubs treat it as dead: they
 * release no shard to it, and take back any that it acquires.
 */
#ifndef HUB_OLD_HUBS_H
#define HUB_OLD_HUBS_H

#include "meta/hub/hub_tree.h"
#include "wire/hedwig/hedwig.h"

static inline bool
hub_is_old(const struct bk_hub_info *h)
{
	return (h->level < BK_HUB_LEVEL_MIN);
}

/* Log that a registered hub is old, and what this hub does about it. */
void old_hub_report(const struct bk_hub_info *h, const char *consequence);
/* Wait at most `limit` ns until no old hub is registered, because a killed hub stays
 * registered until its session expires. Return BK_OK, BK_EOLDHUB, which has been logged, or
 * the metadata store's error. Blocks. */
enum bk_status old_hubs_await_gone(const struct bk_tree *t, int64_t limit);

#endif
