/* read_share.c - limits the event loop time spent on clients that read a
 * backlog of entries. */
#include "bk-bookied/server/read_share.h"

#include "loop/core/loop.h"

/* A client counts as a backlog reader if this many of its reads arrive at once. */
#define BULK_READS 16
/* Clients that read a backlog may together use 1/LOOP_SHARE of the event loop's
 * time. */
#define LOOP_SHARE 8
/* Bounds on how long a backlog reader is paused. A pause shorter than PAUSE_MIN
 * is skipped. */
#define PAUSE_MIN (2 * BK_MS)
#define PAUSE_MAX (20 * BK_MS)
/* Backlog readers are slowed down only while add requests are frequent: at
 * least one per ADD_INTERVAL, averaged over SAMPLE_PERIOD. */
#define ADD_INTERVAL (BK_MS / 10)
#define SAMPLE_PERIOD (20 * BK_MS)

static bool
has_many_adds(struct read_share *r, uint64_t adds, int64_t now)
{
	int64_t elapsed = now - r->sampled_at;

	if (elapsed >= SAMPLE_PERIOD) {
		r->has_many_adds = adds - r->sampled_adds >=
		    (uint64_t)(elapsed / ADD_INTERVAL);
		r->sampled_adds = adds;
		r->sampled_at = now;
	}
	return (r->has_many_adds);
}

int64_t
read_share_charge(struct read_share *r, unsigned reads, uint64_t adds,
    int64_t began, int64_t now)
{
	if (reads < BULK_READS || !has_many_adds(r, adds, now))
		return (0);
	if (r->spent_until < began)
		r->spent_until = began;
	r->spent_until += (now - began) * LOOP_SHARE;
	if (r->spent_until > now + PAUSE_MAX)
		r->spent_until = now + PAUSE_MAX;
	return (r->spent_until - now >= PAUSE_MIN ? r->spent_until - now : 0);
}
