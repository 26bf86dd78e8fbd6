/*
 * lmdb_guard.c - signal handlers that report a crash inside LMDB as corruption.
 * A crash outside LMDB is passed on to the signal handler that was installed
 * before.
 */
#include "meta/lmdb/lmdb_guard.h"

#include "base/log/log.h"
#include "base/status.h"

#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT};

#define NSIGNALS (sizeof(signals) / sizeof(signals[0]))

static thread_local const char *volatile active_dir;
static struct sigaction previous[NSIGNALS];
static bk_lmdb_crash_fn *on_crash;
static void *on_crash_arg;

/* Handle a fatal signal. If this thread was accessing LMDB, report a corrupt
 * store and exit. Logging is safe here, because LMDB holds no lock that the
 * logger needs. */
static void
on_fatal_signal(int signo)
{
	const char *dir = active_dir;
	size_t i;

	active_dir = NULL;
	if (dir != NULL) {
		char reason[PATH_MAX + 128];

		(void)snprintf(reason, sizeof(reason),
		    "metadata store %s: corrupt: LMDB crashed while accessing "
		    "it; see RESTORING METADATA in bk-operate(7)",
		    dir);
		if (on_crash != NULL)
			_exit(on_crash(on_crash_arg, reason));
		bk_log(BK_LOG_ERROR, "%s", reason);
		_exit(bk_status_exit(BK_EDAMAGE));
	}
	for (i = 0; i < NSIGNALS; i++)
		if (signals[i] == signo)
			(void)sigaction(signo, &previous[i], NULL);
	(void)raise(signo);
}

void
bk_lmdb_guard_install(void)
{
	static bool is_installed;
	struct sigaction act = {.sa_handler = on_fatal_signal,
	    .sa_flags = SA_NODEFER};
	size_t i;

	(void)sigemptyset(&act.sa_mask);
	for (i = 0; !is_installed && i < NSIGNALS; i++)
		(void)sigaction(signals[i], &act, &previous[i]);
	is_installed = true;
}

void
bk_lmdb_guard_report_to(bk_lmdb_crash_fn *fn, void *arg)
{
	on_crash = fn;
	on_crash_arg = arg;
}

void
bk_lmdb_guard(const char *dir)
{
	active_dir = dir;
}
