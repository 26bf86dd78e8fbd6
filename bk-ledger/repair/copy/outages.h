/*
 * outages.h - tracks for how long each bookie has been down.
 *
 * A bookie is down if it has a cookie but is not registered. It counts as lost
 * once it has been down for the cluster's lost-delay, or if it is down when a
 * client requests an audit. Every repair service keeps its own record, so a
 * newly elected auditor continues the wait. An outage that began before the
 * service or its session did is counted from that start.
 */
#ifndef LEDGER_OUTAGES_H
#define LEDGER_OUTAGES_H

#include "client/core/client.h"

struct outage {
	char *id;
	int64_t since; /* When the bookie went down, or -1 while it is up. */
};

struct outages {
	struct bk_client *c;
	int64_t delay; /* The lost-delay in nanoseconds. */
	/* Outages that began at or before this time count as losses. */
	int64_t given_up_at;
	struct outage *bookies; /* All bookies that have a cookie. */
	size_t n;
	bool outdated;    /* outages_read() must list the bookies again. */
	unsigned updates; /* Number of calls to outages_update(). */
};

void outages_init(struct outages *o, struct bk_client *c, int64_t delay);
void outages_fini(struct outages *o);
/* Read which bookies have a cookie, blocking. */
enum bk_status outages_read(struct outages *o);
/* Call this whenever the set of registered bookies changes. */
void outages_update(struct outages *o);
/* Count all outages from now on, because changes may have been missed. */
void outages_restart(struct outages *o);

/* Return the number of bookies that are down. */
size_t outages_count(const struct outages *o);
/* Return the earliest time after `after` at which a bookie that is down counts
 * as lost, or BK_FOREVER. */
int64_t outages_next_loss(const struct outages *o, int64_t after);
/* Return whether a bookie that was found to be down does not count as lost yet.
 * If `o` is NULL, return false. */
bool outages_may_return(const struct outages *o, const char *id);

#endif
