/*
 * waiting.h - the policy of --wait: how long to wait, and what to report.
 */
#ifndef ADD_WAITING_H
#define ADD_WAITING_H

#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

/* The state of a run while it waits for the log to become writable. A wait
 * begins when the program starts or the writer fails, and ends when entries can
 * be stored. The caller sets `o` and zeroes the other members. */
struct waiting {
	const struct options *o;
	int64_t since; /* Monotonic time at which the wait began, or 0. */
	/* The upper limit of the latest random pause between two attempts, in
	 * ns. */
	int64_t pause;
	bool reported_lock, reported_outage;
	/* The run has no --wait, but has opened its log through a single server's gate. */
	bool awaits_restart;
};

/* Return the time limit of each wait, which may be BK_FOREVER or 0. */
int64_t waiting_limit(const struct waiting *w);
/* Record that a wait has begun, if none is in progress, without logging it.
 * Return the time after which the next attempt to open the log counts as slow.
 * The attempt may take that long even if less of the wait remains. */
int64_t waiting_begin(struct waiting *w);
/* Return the remaining time of the wait in ns, which may be BK_FOREVER or 0. */
int64_t waiting_left(const struct waiting *w);
/* Return whether the user has been told why the run is currently waiting to
 * write to the log. */
bool waiting_is_reported(const struct waiting *w);
/* Start or continue waiting for the log to become writable, and log the reason
 * `why` if it is new. Return the remaining time of --wait in ns, which is 0 if
 * the program must give up. */
int64_t waiting_continue(struct waiting *w, enum bk_status status,
    const char *why);
/* Return a random pause before the next attempt. The longest possible pause
 * doubles with each call, up to `max`. */
int64_t waiting_pause(struct waiting *w, int64_t max);
/* Record that entries can be stored again. If the reason for waiting was
 * logged, log that the wait is over. */
void waiting_end(struct waiting *w);

#endif
