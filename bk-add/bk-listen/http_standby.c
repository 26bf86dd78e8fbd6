/* http_standby.c - runs a second event loop, whose server replies with 503. */
#include "bk-add/bk-listen/http_standby.h"

#include "base/xalloc.h"
#include "bk-add/bk-listen/http.h"

/* During an ordinary start, the connections wait in the kernel's queue for the real
 * server. */
#define DELAY (5 * BK_SECOND)
/* This limit leaves descriptors for connecting to the cluster. */
#define CONNECTIONS 64

static void
on_request(void *arg, struct evhttp_request *req)
{
	struct http_standby *s = arg;

	http_reply(s->server, req, HTTP_SERVUNAVAIL,
	    "waiting for the cluster; try again");
}

static void
on_begin(void *arg)
{
	struct http_standby *s = arg;

	bk_http_server_limit(s->server, CONNECTIONS);
}

int
http_standby_start(struct http_standby *s, const struct endpoints *e)
{
	if (e->nhttp == 0)
		return (0);
	if (bk_loop_thread_init(&s->thread) == -1)
		return (-1);
	s->begin = xnonnull(bk_timer_new(s->thread.loop, on_begin, s));
	s->server = http_listen(s->thread.loop, e, on_request, s);
	bk_timer_set(s->begin, DELAY);
	return (bk_loop_thread_start(&s->thread));
}

void
http_standby_stop(struct http_standby *s)
{
	bk_loop_thread_stop(&s->thread);
	bk_http_server_free(s->server);
	bk_timer_free(s->begin);
	bk_loop_thread_fini(&s->thread);
}
