/*
 * old_hubs.h - keeps hubs whose feature level is too low out of the region.
 *
 * Such a hub would ignore the pauses and limits of the shards that it owns. A hub does not
 * start while one is registered. If one starts later, the running hubs treat it as dead: they
 * release no shard to it, and take back any that it acquires.
 */
#ifndef HUB_OLD_HUBS_H
#define HUB_OLD_HUBS_H

#include "base/log/log.h"
#include "meta/hub/hub_tree.h"
#include "wire/hedwig/hedwig.h"

#include <inttypes.h>

static inline bool
hub_is_old(const struct bk_hub_info *h)
{
	return (h->level < BK_HUB_LEVEL_MIN);
}

/* Log that a registered hub is old, and what this hub does about it. */
static inline void
old_hub_report(const struct bk_hub_info *h, const char *consequence)
{
	bk_log(BK_LOG_ERROR,
	    "hub %s on %s (pid %" PRId64
	    ") is older than release " BK_HUB_OLDEST_RELEASE
	    ", so %s; stop all such hubs, then upgrade them",
	    h->id, h->host, h->pid, consequence);
}

/* Wait at most `limit` ns until no old hub is registered, because a killed hub stays
 * registered until its session expires. Return BK_OK, BK_EOLDHUB, which has been logged, or
 * the metadata store's error. Blocks. */
enum bk_status old_hubs_await_gone(const struct bk_tree *t, int64_t limit);

#endif
