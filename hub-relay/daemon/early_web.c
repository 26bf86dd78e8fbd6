/* early_web.c - serves the HTTP endpoints on a thread during startup. */
#include "hub-relay/daemon/early_web.h"

#include "daemon/web.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>

struct early_web {
	struct bk_loop *loop;
	struct bk_wake *stop;
	struct bk_web *web;
	pthread_t thread;
};

static void
no_metrics(void *arg, struct bk_metrics *m)
{
	(void)arg;
	(void)m;
}

static const char *
starting(void *arg)
{
	(void)arg;
	return ("starting");
}

static void
stop_loop(void *arg)
{
	bk_loop_stop(arg);
}

static void *
run(void *arg)
{
	(void)bk_loop_run(arg);
	return (NULL);
}

static void
destroy(struct early_web *w)
{
	bk_web_free(w->web);
	bk_wake_free(w->stop);
	bk_loop_free(w->loop);
	free(w);
}

/* Start the thread with all signals blocked. Return true on success. */
static bool
start_thread(struct early_web *w)
{
	sigset_t all, old;
	int error;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	error = pthread_create(&w->thread, NULL, run, w->loop);
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	return (error == 0);
}

struct early_web *
early_web_start(const struct bk_sockets *sockets)
{
	static const struct bk_web_pages pages = {no_metrics, starting};
	struct early_web *w = sockets->n > 0 ? calloc(1, sizeof(*w)) : NULL;

	if (w == NULL)
		return (NULL);
	if ((w->loop = bk_loop_new()) != NULL &&
	    (w->stop = bk_wake_new(w->loop, stop_loop, w->loop)) != NULL &&
	    (w->web = bk_web_new(w->loop, sockets, &pages, NULL)) != NULL &&
	    start_thread(w))
		return (w);
	destroy(w);
	return (NULL);
}

void
early_web_stop(struct early_web *w)
{
	if (w == NULL)
		return;
	bk_wake_up(w->stop);
	(void)pthread_join(w->thread, NULL);
	destroy(w);
}
