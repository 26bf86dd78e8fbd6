/* http_standby.c - runs a second event loop, whose server replies with 503. */
#include "bk-add/listen/http_standby.h"

#include "base/os/thread.h"
#include "bk-add/listen/http_server.h"

/* During an ordinary start, the connections wait in the kernel's queue for the real server. */
#define DELAY (5 * BK_SECOND)
/* This limit leaves descriptors for connecting to the cluster. */
#define CONNECTIONS 64

static void
on_request(void *arg, struct evhttp_request *req)
{
	struct http_standby *s = arg;

	http_server_reply(s->server, req, HTTP_SERVUNAVAIL,
	    "waiting for the cluster; try again");
}

static void
on_begin(void *arg)
{
	struct http_standby *s = arg;

	http_server_limit(s->server, CONNECTIONS);
}

static void
on_end(void *loop)
{
	bk_loop_stop(loop);
}

static void *
thread_main(void *loop)
{
	(void)bk_loop_run(loop);
	return (NULL);
}

int
http_standby_start(struct http_standby *s, const struct endpoints *e)
{
	if (e->nhttp == 0)
		return (0);
	if ((s->loop = bk_loop_new()) == NULL ||
	    (s->end = bk_wake_new(s->loop, on_end, s->loop)) == NULL ||
	    (s->begin = bk_timer_new(s->loop, on_begin, s)) == NULL ||
	    (s->server = http_server_new(s->loop, e, on_request, s)) == NULL)
		return (-1);
	bk_timer_set(s->begin, DELAY);
	s->is_running = bk_thread_start(&s->thread, thread_main, s->loop) == 0;
	return (s->is_running ? 0 : -1);
}

void
http_standby_stop(struct http_standby *s)
{
	if (s->is_running) {
		bk_wake_up(s->end);
		(void)pthread_join(s->thread, NULL);
	}
	http_server_free(s->server);
	bk_timer_free(s->begin);
	bk_wake_free(s->end);
	bk_loop_free(s->loop);
}
