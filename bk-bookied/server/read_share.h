/*
 * read_share.h - slows down readers of a backlog while many adds arrive.
 *
 * A client that pipelines reads of single entries can keep the event loop busy,
 * which delays adds. All such clients therefore share a fixed fraction of the
 * loop's time, and a client that finds the budget spent must pause. Clients that
 * read entry batches send few requests, so they rarely have to pause.
 */
#ifndef BOOKIE_READ_SHARE_H
#define BOOKIE_READ_SHARE_H

#include <stdint.h>

/* The state that throttles clients that read a backlog of entries. A zeroed
 * structure is ready for use. Times are monotonic, in ns. */
struct read_share {
	/* The time until which backlog readers must pause to make up for the
	 * loop time that they have used. */
	int64_t spent_until;
	/* The last sample for measuring the rate of adds: by the time
	 * `sampled_at`, the bookie had received `sampled_adds` add requests. */
	int64_t sampled_at;
	uint64_t sampled_adds;
	bool has_many_adds; /* The last sample showed a high rate of adds. */
};

/* Record that the event loop spent the time from `began` to `now` on `reads`
 * read requests of one client. `adds` is the number of add requests that the
 * bookie has received since it started. Return how long the client must pause,
 * in ns, or 0 for no pause. */
int64_t read_share_charge(struct read_share *r, unsigned reads, uint64_t adds,
    int64_t began, int64_t now);

#endif
