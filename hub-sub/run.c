/* run.c - gives a session its hubs, its destination and the signals. */
#include "hub-sub/run.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "hub-sub/jobs/jobs.h"
#include "hub-sub/print/output.h"
#include "hub-sub/process/spawn.h"
#include "loop/listen/listen.h"
#include "meta/ledger/tree.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

struct run {
	const struct options *o;
	/* These two exist only if systemd waits for the start. */
	struct bk_loop *loop;
	struct bk_timer *start_limit;
	struct bk_hubs *hubs;
	struct session *session;
	struct destination *destination; /* NULL if no messages are read */
	struct reaper reaper; /* started only if there is a command */
	struct bk_signal *sigterm, *sigint, *sighup;
};

static void
on_signal(void *session, int signo)
{
	session_signal(session, signo);
	/* With 2>&1, no output could be taken back from the pipe after this line. */
	bk_log(BK_LOG_INFO, "received a signal; shutting down");
}

/* SIGHUP does not wait for the running jobs, but it withdraws their tries. */
static void
on_hangup(void *session, int signo)
{
	on_signal(session, signo);
	session_close(session);
}

/* No result can be reported to the old cluster, so do not wait for the running jobs. */
static void
on_moved(void *session)
{
	session_abort(session, EX_CONFIG);
	session_close(session);
}

/* Handle SIGHUP, unless it is ignored, as under nohup(1). Return 0, or -1 with
 * errno. */
static int
catch_hangup(struct run *r, void (*handler)(void *session, int signo))
{
	struct sigaction action;

	if (sigaction(SIGHUP, NULL, &action) == 0 &&
	    action.sa_handler == SIG_IGN)
		return (0);
	r->sighup = bk_signal_new(r->hubs->loop, SIGHUP, handler, r->session);
	return (r->sighup == NULL ? -1 : 0);
}

/* Catch the signals and create the destination. Return 0, or -1 with errno. */
static int
set_up(struct run *r)
{
	struct bk_loop *loop = r->hubs->loop;

	r->hubs->moved = on_moved;
	r->hubs->moved_arg = r->session;
	r->sigterm = bk_signal_new(loop, SIGTERM, on_signal, r->session);
	r->sigint = bk_signal_new(loop, SIGINT, on_signal, r->session);
	if (r->sigterm == NULL || r->sigint == NULL)
		return (-1);
	if (r->o->task != TASK_READ && r->o->task != TASK_PEEK)
		return (0);
	if (options_has_jobs(r->o)) {
		if (catch_hangup(r, on_hangup) == 0)
			r->destination =
			    jobs_new(r->session, r->o, r->hubs, &r->reaper);
	} else if (r->o->subscriber == NULL || r->o->ack == ACK_NONE ||
	    catch_hangup(r, on_signal) == 0) {
		r->destination = output_new(r->session, r->o, loop, NULL);
	}
	return (r->destination == NULL ? -1 : 0);
}

static void
tear_down(struct run *r)
{
	if (r->destination != NULL)
		r->destination->ops->free(r->destination);
	reaper_stop(&r->reaper);
	session_free(r->session);
	bk_signal_free(r->sigterm);
	bk_signal_free(r->sigint);
	bk_signal_free(r->sighup);
	bk_hubs_close(r->hubs);
	bk_timer_free(r->start_limit);
	bk_loop_free(r->loop);
}

/* Check that the command can be run, and start the reaper. Return 0 or an exit
 * status. */
static int
prepare_command(struct run *r)
{
	char *const *command = r->o->command;
	int status = 0;

	if (command == NULL)
		return (0);
	if (spawn_find(command[0]) == -1)
		status = spawn_exit_status(errno);
	if (status == 0 && reaper_start(&r->reaper) == -1)
		status = EX_OSERR;
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", command[0], strerror(errno));
	return (status);
}

/* Report readiness before exiting, so that "systemctl start" succeeds for a worker whose
 * cluster does not work yet. systemd then restarts the worker. */
static void
defer_to_restart(void)
{
	if (options_notify_systemd())
		bk_notify_ready(-1);
}

static void
on_start_limit(void *arg)
{
	(void)arg;
	bk_notify_ready(-1);
}

/* The start ends after a time limit, or systemd would kill a worker that waits through
 * an outage. */
static enum bk_status
open_hubs(struct run *r)
{
	const struct bk_hub_events events = {
	    .published = bk_dead_letter_published};
	struct bk_hubs_config config = r->o->hubs;
	const char *limit = getenv("HUB_SUB_NOTIFY");
	int64_t seconds = limit != NULL ? bk_digits_value(limit) : 0;

	if (seconds > 0 && seconds < INT32_MAX &&
	    (config.loop = r->loop = bk_loop_new()) != NULL) {
		r->start_limit =
		    xnonnull(bk_timer_new(r->loop, on_start_limit, NULL));
		bk_timer_set(r->start_limit, seconds * BK_SECOND);
	}
	return (bk_hubs_open(&config, &events, NULL, &r->hubs));
}

int
run_topics(const struct options *o, struct bk_buf *names,
    const struct session_queries *queries)
{
	struct session_result result = {.status = EX_OSERR};
	struct run r = {.o = o};
	enum bk_status status;
	int status_of_command = prepare_command(&r);

	if (status_of_command != 0)
		return (status_of_command);
	status = open_hubs(&r);
	if (status != BK_OK) {
		tear_down(&r);
		if (bk_status_exit(status) != EX_NOPERM)
			defer_to_restart();
		return (status == BK_ENONODE && o->hubs.cluster == NULL ?
			session_without_hubs(o) :
			bk_status_exit(status));
	}
	r.session = session_new(o, r.hubs, names, queries);
	if (r.session != NULL && set_up(&r) == 0)
		result = session_run(r.session, r.destination);
	else
		bk_log(BK_LOG_ERROR, "%s", strerror(errno));
	tear_down(&r);
	if (result.status == EX_UNAVAILABLE || result.status == EX_TEMPFAIL)
		defer_to_restart();
	if (result.signo != 0)
		bk_end_by_signal(result.signo);
	if (result.status == 0 && o->prefs.sets_encrypted &&
	    !o->prefs.is_encrypted)
		bk_log(BK_LOG_WARNING,
		    "%s: the subscription is no longer marked as sealed, so unencrypted messages are accepted",
		    o->subscriber);
	return (result.status);
}
