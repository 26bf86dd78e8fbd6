/*
 * start_timeout.c - a thread that asks systemd for more startup time while the
 * journal is replayed.
 */
#include "bk-bookied/daemon/start_timeout.h"
#include "base/os/thread.h"
#include "base/xalloc.h"
#include "loop/listen/listen.h"

#include <pthread.h>
#include <stdlib.h>
#include <time.h>

#define EVERY_SECONDS 5

struct start_timeout {
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t change;
	bool is_over;
};

static void *
run(void *arg)
{
	struct start_timeout *e = arg;
	struct timespec until;

	(void)pthread_mutex_lock(&e->lock);
	while (!e->is_over) {
		bk_notify("EXTEND_TIMEOUT_USEC=30000000\n"
			  "STATUS=reading the journal");
		(void)clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += EVERY_SECONDS;
		(void)pthread_cond_timedwait(&e->change, &e->lock, &until);
	}
	(void)pthread_mutex_unlock(&e->lock);
	return (NULL);
}

struct start_timeout *
start_timeout_extend(void)
{
	struct start_timeout *e;

	if (getenv("NOTIFY_SOCKET") == NULL)
		return (NULL);
	e = xcalloc(1, sizeof(*e));
	(void)pthread_mutex_init(&e->lock, NULL);
	bk_cond_init(&e->change);
	if (bk_thread_start(&e->thread, run, e) == 0)
		return (e);
	free(e);
	return (NULL);
}

void
start_timeout_stop(struct start_timeout *e)
{
	if (e == NULL)
		return;
	(void)pthread_mutex_lock(&e->lock);
	e->is_over = true;
	(void)pthread_cond_signal(&e->change);
	(void)pthread_mutex_unlock(&e->lock);
	(void)pthread_join(e->thread, NULL);
	bk_notify("STATUS=");
	(void)pthread_mutex_destroy(&e->lock);
	(void)pthread_cond_destroy(&e->change);
	free(e);
}
