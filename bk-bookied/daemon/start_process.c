/*
 * start_process.c - the startup steps that set up the event loop, the signals and the
 * sockets, and report readiness.
 */
#include "bk-bookied/daemon/start_steps.h"

#include "base/log/log.h"
#include "bk-bookied/conf/owner.h"
#include "daemon/process/new_dirs.h"
#include "daemon/process/process.h"
#include "daemon/process/watchdog.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

static int
fail_loop(void)
{
	bk_log(BK_LOG_ERROR, "cannot set up the event loop: %s",
	    strerror(errno));
	return (EX_OSERR);
}

/* Catch the signals from number `first` to number `end` - 1 of the table. */
static int
watch_signals(struct bookie *b, size_t first, size_t end)
{
	static const int watched[NSIGNALS] = {SIGHUP, SIGUSR1, SIGUSR2, SIGTERM,
	    SIGINT};

	for (size_t i = first; i < end; i++) {
		b->signals[i] =
		    bk_signal_new(b->loop, watched[i], bookie_signal, b);
		if (b->signals[i] == NULL)
			return (fail_loop());
	}
	return (0);
}

/* SIGTERM and SIGINT are caught only after the bookie has resolved its own host
 * names, so that they end a bookie whose lookup hangs. */
int
step_watch_stop_signals(struct bookie *b)
{
	return (watch_signals(b, NSIGNALS - NSTOP_SIGNALS, NSIGNALS));
}

int
step_create_loop(struct bookie *b)
{
	b->loop = bk_loop_new();
	if (b->loop == NULL)
		return (fail_loop());
	return (watch_signals(b, 0, NSIGNALS - NSTOP_SIGNALS));
}

/* Return whether a listening socket is inside the first data directory, which
 * is the default with the embedded metadata store. */
static bool
socket_in_data_dir(const struct bookie *b)
{
	const struct bk_opt_list *listen = &b->options->run.listen;
	const char *dir = b->paths.data[0];
	size_t len = strlen(dir), i;

	for (i = 0; i < listen->n; i++)
		if (strncmp(listen->values[i], "unix:", 5) == 0 &&
		    strncmp(listen->values[i] + 5, dir, len) == 0 &&
		    listen->values[i][5 + len] == '/')
			return (true);
	return (listen->n == 0 && b->paths.is_local);
}

int
step_bind_sockets(struct bookie *b)
{
	struct bk_daemon_options run = b->options->run;

	if (run.user == NULL)
		run.user = owner_of_bookie(&b->paths);
	if (socket_in_data_dir(b) && bk_new_dirs_make(b->paths.data[0]) == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", b->paths.data[0],
		    strerror(errno));
		return (EX_CANTCREAT);
	}
	return (bk_daemon_bind(&run, b->inherited, b->paths.listen, &b->sockets,
	    &b->web_sockets));
}

/* Start the HTTP server early, so that GET /ready can report that the bookie is
 * still starting. */
int
step_open_web(struct bookie *b)
{
	b->web = bk_web_new(b->loop, &b->web_sockets, &bookie_pages, b);
	if (b->web != NULL || errno == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "cannot start the metrics server: %s",
	    strerror(errno));
	return (EX_OSERR);
}

int
step_check_guards(struct bookie *b)
{
	return (
	    bk_daemon_check_guards(&b->sockets, options_guards(b->options)));
}

/* This follows step_check_dirs(), because the file may be in a new directory. */
int
step_check_ports_file(struct bookie *b)
{
	return (bk_daemon_check_ports_file(&b->options->run));
}

int
step_report_ready(struct bookie *b)
{
	char who[sizeof("bookie ") + sizeof(b->identity.id)];

	b->watchdog = bk_watchdog_new(b->loop);
	(void)snprintf(who, sizeof(who), "bookie %s", b->identity.id);
	return (bk_daemon_announce(&b->options->run, &b->sockets, who));
}
