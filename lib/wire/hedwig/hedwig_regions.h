/* hedwig_regions.h - the result of BK_HUB_REQ_REGIONS; see bk-wire(7). */
#ifndef BK_HEDWIG_REGIONS_H
#define BK_HEDWIG_REGIONS_H

#include "wire/hedwig/hedwig.h"

/* The status of one remote region. The response to BK_HUB_REQ_REGIONS has one
 * such record for each remote region. */
struct bk_hub_region_status {
	struct bk_bytes name;
	struct bk_bytes state; /* "up", or a description of the problem */
	uint32_t shards;       /* shards that this hub owns */
	/* Number of this hub's shards that are replicating from the remote
	 * region. */
	uint32_t followed;
	uint64_t received; /* messages stored from the region */
	uint64_t repeated; /* duplicate messages received from the region */
	uint64_t sent;     /* messages sent to the region */
	/* The age of the oldest local message that the region has not confirmed. */
	int64_t lag_ms;
	/* Upper bound on the messages that were never sent to the region
	 * because it lagged by more than --peer-keep or --peer-keep-size. */
	uint64_t lost;
	/* The local messages that the region has not confirmed, and the approximate
	 * size of the log entries that hold them. */
	uint64_t backlog, backlog_bytes;
	int64_t down_ms; /* how long the state has not been "up" */
};
/* Append a status and return 0, or return -1 when out of memory. */
int bk_hub_region_status_put(const struct bk_hub_region_status *s,
    struct bk_buf *out);
/* Decode the next status. Return false at the end or if it is malformed. */
bool bk_hub_region_status_next(struct bk_cursor *all,
    struct bk_hub_region_status *s);

#endif
