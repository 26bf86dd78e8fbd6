/*
 * waiting.h - the policy of --wait: which failures to wait for, for how long,
 * and what to report.
 */
#ifndef ADD_WAITING_H
#define ADD_WAITING_H

#include "bk-add/options.h"
#include "tool/connect/session.h"

/* One wait, from a failure until entries can be stored again. The caller sets
 * `o` and zeroes the rest. */
struct waiting {
	const struct options *o;
	int64_t since; /* Monotonic time at which the wait began, or 0. */
	int64_t pause; /* Upper bound of the last pause. */
	bool reported_lock, reported_outage;
};

/* Return whether a failure can end without a change to the command. */
bool waiting_can_help(enum bk_status status);
/* Start or continue a wait, and log its reason `why` if that is new. Return the
 * time that remains, which is 0 if the program must give up. */
int64_t waiting_continue(struct waiting *w, enum bk_status status,
    const char *why);
/* Return a random pause before the next attempt. Its bound doubles with each
 * call, up to `max`. */
int64_t waiting_pause(struct waiting *w, int64_t max);
/* End the wait, if there is one, and log that. */
void waiting_end(struct waiting *w);

/* Like bk_session_open(), but wait while the cluster is unreachable. */
enum bk_status waiting_connect(struct waiting *w,
    const struct bk_session_config *config, struct bk_session **session);

#endif
