/*
 * lmdb_guard.c - signal handlers that report a crash inside LMDB as corruption.
 * A crash anywhere else goes to the previous handler.
 */
#include "meta/lmdb/lmdb_guard.h"

#include "base/log.h"
#include "base/status.h"

#include <pthread.h>
#include <signal.h>
#include <stddef.h>
#include <unistd.h>

static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT};

#define NSIGNALS (sizeof(signals) / sizeof(signals[0]))

static _Thread_local const char *volatile inside;
static struct sigaction before[NSIGNALS];

/*
 * Handle a fatal signal. Logging is safe, because LMDB holds no lock it needs.
 */
static void
crashed(int signo)
{
	const char *dir = inside;
	size_t i;

	inside = NULL;
	if (dir != NULL) {
		bk_log(BK_LOG_ERROR,
		    "metadata store %s: corrupt: LMDB crashed while "
		    "accessing it; to restore it, see dump and load in "
		    "bk-ledger(1)",
		    dir);
		_exit(bk_status_exit(BK_EDAMAGE));
	}
	for (i = 0; i < NSIGNALS; i++)
		if (signals[i] == signo)
			(void)sigaction(signo, &before[i], NULL);
	(void)raise(signo);
}

static void
install(void)
{
	struct sigaction act = {.sa_handler = crashed, .sa_flags = SA_NODEFER};
	size_t i;

	(void)sigemptyset(&act.sa_mask);
	for (i = 0; i < NSIGNALS; i++)
		(void)sigaction(signals[i], &act, &before[i]);
}

void
bk_lmdb_guard(const char *dir)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (dir != NULL)
		(void)pthread_once(&once, install);
	inside = dir;
}
