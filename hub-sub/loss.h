/* loss.h - counts the waiting messages that -n, --since, --bound and --where discard. */
#ifndef SUB_LOSS_H
#define SUB_LOSS_H

#include "hub-sub/conf/options.h"

struct loss {
	const struct options *o;
	struct bk_hubs *hubs;
	int64_t deadline; /* for reading messages, in monotonic ns */
	bool only_filter; /* the caller needs only `filtered` and `backlog` */

	/* The totals of all topics. */
	uint64_t messages, backlog;
	uint64_t filtered;  /* those of `messages` that only --where discards */
	uint64_t of_others; /* what --bound takes from other subscribers */
	uint64_t reads;     /* the messages that are read for counting */
	bool is_upper_bound;
	bool
	    is_uncounted; /* some messages that may be lost could not be read */
	bool narrows_filter; /* of a subscription that exists */
};

/* Add one topic to the totals, and change nothing in the hubs. The call blocks. */
enum bk_status loss_count(struct loss *l, struct bk_bytes topic);
/* Return whether --where rejects a message that the stored filter accepts. */
bool loss_narrows_filter(const struct options *o,
    const struct bk_hub_prefs *stored);
/* Return whether --bound is stricter than the stored bound. */
bool loss_lowers_bound(const struct options *o,
    const struct bk_hub_prefs *stored);

#endif
