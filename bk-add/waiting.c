/* waiting.c - times and reports the waits of --wait. */
#include "bk-add/waiting.h"

#include "base/log.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>

#define PAUSE_MIN (20 * BK_MS)

bool
waiting_can_help(enum bk_status status)
{
	return (bk_status_exit(status) == bk_status_exit(BK_ESTORE) ||
	    bk_status_exit(status) == bk_status_exit(BK_EHELD) ||
	    status == BK_EIO || status == BK_ENOSPACE);
}

int64_t
waiting_continue(struct waiting *w, enum bk_status status, const char *why)
{
	bool *reported =
	    status == BK_EHELD ? &w->reported_lock : &w->reported_outage;
	int64_t now = bk_clock_now();

	if (w->since == 0)
		w->since = now;
	if (now - w->since >= w->o->wait)
		return (0);
	if (!*reported)
		bk_log(BK_LOG_WARNING, "%s: waiting: %s", w->o->target, why);
	*reported = true;
	return (w->o->wait == BK_FOREVER ? BK_FOREVER :
					   w->o->wait - (now - w->since));
}

int64_t
waiting_pause(struct waiting *w, int64_t max)
{
	w->pause = w->pause == 0 ? PAUSE_MIN : 2 * w->pause;
	if (w->pause > max)
		w->pause = max;
	return (
	    (1 + randombytes_uniform((uint32_t)(w->pause / BK_MS))) * BK_MS);
}

void
waiting_end(struct waiting *w)
{
	if (w->reported_lock || w->reported_outage)
		bk_log(BK_LOG_WARNING,
		    "%s: continuing after a wait of %" PRId64 " s",
		    w->o->target, (bk_clock_now() - w->since) / BK_SECOND);
	*w = (struct waiting){.o = w->o};
}

/* The diagnostics of the attempts to connect. */
struct attempts {
	pthread_t thread;
	bool repeated;
	char error[1024]; /* The last error of the current attempt. */
};

/* Keep the last error of an attempt, and print the other lines of the first
 * attempt. The thread that handles signals prints all its lines. */
static void
keep_error(void *arg, enum bk_severity severity, const char *line)
{
	struct attempts *a = arg;
	bool connecting = pthread_equal(a->thread, pthread_self());

	if (connecting && severity == BK_LOG_ERROR) {
		if (*a->error != '\0' && !a->repeated)
			(void)fprintf(stderr, "%s: %s\n", bk_log_program(),
			    a->error);
		(void)strlcpy(a->error, line, sizeof(a->error));
	} else if (!connecting || !a->repeated) {
		(void)fprintf(stderr, "%s: %s\n", bk_log_program(), line);
	}
}

enum bk_status
waiting_connect(struct waiting *w, const struct bk_session_config *config,
    struct bk_session **session)
{
	struct attempts a = {.thread = pthread_self()};
	int64_t began = bk_clock_now();
	enum bk_status status;

	if (w->o->wait == 0)
		return (bk_session_open(config, session));
	for (;; a.repeated = true) {
		*a.error = '\0';
		bk_log_to(keep_error, &a);
		status = bk_session_open(config, session);
		bk_log_to(NULL, NULL);
		if (!waiting_can_help(status))
			break;
		w->since = began;
		if (waiting_continue(w, BK_ESTORE,
			*a.error != '\0' ? a.error : bk_status_text(status)) ==
		    0)
			break;
		(void)poll(NULL, 0,
		    (int)(waiting_pause(w, 2 * BK_SECOND) / BK_MS));
	}
	if (*a.error != '\0')
		bk_log(BK_LOG_ERROR, "%s", a.error);
	return (status);
}
