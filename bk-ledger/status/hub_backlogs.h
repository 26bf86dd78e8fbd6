/* hub_backlogs.h - adds up and reports the hubs' links and backlogs. */
#ifndef LEDGER_HUB_BACKLOGS_H
#define LEDGER_HUB_BACKLOGS_H

#include "base/buf.h"
#include "bk-ledger/status/health.h"

struct hub_backlog;

/* A zeroed struct is empty. */
struct hub_backlogs {
	struct hub_backlog *all;
	size_t n, size;
	/* The number of shards in the region, or 0 if no hub has sent figures, and the
	 * number that the subscribers' figures cover. */
	uint32_t nshards, covered;
};

/* Add one hub's result of BK_HUB_REQ_REGIONS, or its rows of BK_HUB_REQ_BACKLOGS. */
void hub_backlogs_add_links(struct hub_backlogs *b, struct bk_bytes result);
void hub_backlogs_add_subscribers(struct hub_backlogs *b, struct bk_bytes rows);
/* Extend the summary of HEALTH_HUBS, and report the links that are cut off. */
void hub_backlogs_report(const struct hub_backlogs *b, struct health *h);
void hub_backlogs_fini(struct hub_backlogs *b);

#endif
