/*
 * web.c - serves /metrics, /ready and /live with libevent's HTTP server.
 *
 * The HTTP server runs on its own thread, so that /ready can report a daemon
 * whose event loop is blocked, for example in a sync. All other responses are
 * composed on the daemon's event loop.
 */
#include "daemon/web.h"

#include "base/log.h"
#include "base/thread.h"
#include "daemon/process_metrics.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <event2/util.h>
#include <stdlib.h>
#include <string.h>

#define REQUEST_MAX 8192  /* Size limit of the request headers. */
#define CLIENT_SECONDS 10 /* Timeout for reading from or writing to a client. */
#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* The daemon's event loop records the time at this interval, and counts as
 * blocked once the record is older than BLOCKED_AFTER. */
#define HEARTBEAT (2 * BK_SECOND)
#define BLOCKED_AFTER (HEARTBEAT + 4 * BK_SECOND)
#define QUERIES_MAX 256 /* Limit on requests that wait for the event loop. */

/* An HTTP request on its way to the daemon's event loop and back. */
struct query {
	STAILQ_ENTRY(query) link;
	struct evhttp_request *req; /* Only the HTTP thread may use this. */
	void (*compose)(struct bk_web *web, struct query *q);
	int code;
	const char *type;
	struct bk_buf body;
};

/* A queue that passes queries to an event loop. */
struct mailbox {
	STAILQ_HEAD(, query) queries;
	struct bk_wake *wake;
};

struct bk_web {
	struct bk_web_pages pages;
	void *arg;
	struct bk_timer *heartbeat;
	pthread_t thread;
	bool is_running;

	/* These fields belong to the HTTP thread while it runs. */
	struct bk_loop *loop;
	struct evhttp *http;
	size_t nqueries;

	pthread_mutex_t lock; /* Protects the remaining fields. */
	struct mailbox requests, responses;
	int64_t alive_at;
	bool is_stopping;
};

static void
post(struct bk_web *web, struct mailbox *box, struct query *q)
{
	(void)pthread_mutex_lock(&web->lock);
	STAILQ_INSERT_TAIL(&box->queries, q, link);
	(void)pthread_mutex_unlock(&web->lock);
	bk_wake_up(box->wake);
}

static struct query *
take(struct bk_web *web, struct mailbox *box)
{
	struct query *q;

	(void)pthread_mutex_lock(&web->lock);
	if ((q = STAILQ_FIRST(&box->queries)) != NULL)
		STAILQ_REMOVE_HEAD(&box->queries, link);
	(void)pthread_mutex_unlock(&web->lock);
	return (q);
}

static void
set_line(struct query *q, int code, const char *line)
{
	q->code = code;
	q->type = "text/plain";
	bk_buf_fini(&q->body);
	(void)bk_buf_printf(&q->body, "%s\n", line);
}

/* Functions for the daemon's event loop. */

static void
collect_metrics(void *arg, struct bk_metrics *m)
{
	struct bk_web *web = arg;

	web->pages.metrics(web->arg, m);
	bk_process_metrics(m);
}

static void
compose_metrics(struct bk_web *web, struct query *q)
{
	q->code = HTTP_OK;
	q->type = METRICS_TYPE;
	if (bk_metrics_text(collect_metrics, web, &q->body) != 0)
		set_line(q, HTTP_INTERNAL, "out of memory");
}

static void
compose_ready(struct bk_web *web, struct query *q)
{
	const char *why = web->pages.unready(web->arg);

	if (why == NULL)
		set_line(q, HTTP_OK, "ready");
	else
		set_line(q, HTTP_SERVUNAVAIL, why);
}

static void
compose_live(struct bk_web *web, struct query *q)
{
	(void)web;
	set_line(q, HTTP_OK, "live");
}

static void
on_requests(void *arg)
{
	struct bk_web *web = arg;
	struct query *q;

	while ((q = take(web, &web->requests)) != NULL) {
		q->compose(web, q);
		post(web, &web->responses, q);
	}
}

static void
on_heartbeat(void *arg)
{
	struct bk_web *web = arg;

	(void)pthread_mutex_lock(&web->lock);
	web->alive_at = bk_clock_now();
	(void)pthread_mutex_unlock(&web->lock);
	bk_timer_set(web->heartbeat, HEARTBEAT);
}

/* Functions for the HTTP thread. */

/* Send the response and free its body. If the client has disconnected, libevent
 * only frees the request. */
static void
send_response(struct query *q)
{
	struct evbuffer *body = evhttp_request_get_output_buffer(q->req);
	struct bk_bytes text = bk_buf_content(&q->body);

	if (evhttp_add_header(evhttp_request_get_output_headers(q->req),
		"Content-Type", q->type) == -1 ||
	    evbuffer_add(body, text.data, text.len) == -1)
		q->code = HTTP_INTERNAL;
	evhttp_send_reply(q->req, q->code, NULL, NULL);
	bk_buf_fini(&q->body);
}

static void
send_unavailable(struct evhttp_request *req, const char *why)
{
	struct query q = {.req = req};

	set_line(&q, HTTP_SERVUNAVAIL, why);
	send_response(&q);
}

static void
on_responses(void *arg)
{
	struct bk_web *web = arg;
	struct query *q;

	while ((q = take(web, &web->responses)) != NULL) {
		send_response(q);
		free(q);
		web->nqueries--;
	}
	(void)pthread_mutex_lock(&web->lock);
	if (web->is_stopping)
		bk_loop_stop(web->loop);
	(void)pthread_mutex_unlock(&web->lock);
}

/* Pass a request to the daemon's event loop. */
static void
forward(struct bk_web *web, struct evhttp_request *req,
    void (*compose)(struct bk_web *web, struct query *q))
{
	struct query *q;

	if (web->nqueries >= QUERIES_MAX || (q = malloc(sizeof(*q))) == NULL) {
		send_unavailable(req, "too many requests");
		return;
	}
	*q = (struct query){.req = req, .compose = compose};
	web->nqueries++;
	post(web, &web->requests, q);
}

static void
on_metrics(struct evhttp_request *req, void *arg)
{
	forward(arg, req, compose_metrics);
}

static void
on_ready(struct evhttp_request *req, void *arg)
{
	struct bk_web *web = arg;
	bool is_blocked;

	(void)pthread_mutex_lock(&web->lock);
	is_blocked = bk_clock_now() - web->alive_at >= BLOCKED_AFTER;
	(void)pthread_mutex_unlock(&web->lock);
	if (is_blocked)
		send_unavailable(req, "the event loop is blocked");
	else
		forward(web, req, compose_ready);
}

static void
on_live(struct evhttp_request *req, void *arg)
{
	forward(arg, req, compose_live);
}

static void *
thread_main(void *arg)
{
	struct bk_web *web = arg;

	(void)bk_loop_run(web->loop);
	return (NULL);
}

/* Functions that start and stop the server. */

static int
listen_on(struct bk_web *web, struct event_base *base, int fd)
{
	struct evconnlistener *l;

	/* An inherited socket may be in blocking mode. */
	if (evutil_make_socket_nonblocking(fd) == -1)
		return (-1);
	/* The accept callback is NULL because evhttp sets its own. A backlog of
	 * 0 tells libevent that fd is already listening. */
	l = evconnlistener_new(base, NULL, NULL, LEV_OPT_CLOSE_ON_EXEC, 0, fd);
	if (l == NULL)
		return (-1);
	if (evhttp_bind_listener(web->http, l) != NULL)
		return (0);
	evconnlistener_free(l);
	return (-1);
}

static int
set_up(struct bk_web *web, struct event_base *base, const struct bk_sockets *s)
{
	size_t i;

	if ((web->http = evhttp_new(base)) == NULL)
		return (-1);
	evhttp_set_allowed_methods(web->http, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD);
	evhttp_set_max_headers_size(web->http, REQUEST_MAX);
	evhttp_set_max_body_size(web->http, 0);
	evhttp_set_timeout(web->http, CLIENT_SECONDS);
	if (evhttp_set_cb(web->http, "/metrics", on_metrics, web) != 0 ||
	    evhttp_set_cb(web->http, "/ready", on_ready, web) != 0 ||
	    evhttp_set_cb(web->http, "/live", on_live, web) != 0)
		return (-1);
	for (i = 0; i < s->n; i++)
		if (listen_on(web, base, s->fds[i]) == -1)
			return (-1);
	return (0);
}

static int
start(struct bk_web *web, struct bk_loop *loop, const struct bk_sockets *s)
{
	if ((web->loop = bk_loop_new()) == NULL)
		return (-1);
	web->heartbeat = bk_timer_new(loop, on_heartbeat, web);
	web->requests.wake = bk_wake_new(loop, on_requests, web);
	web->responses.wake = bk_wake_new(web->loop, on_responses, web);
	if (web->heartbeat == NULL || web->requests.wake == NULL ||
	    web->responses.wake == NULL ||
	    set_up(web, bk_loop_base(web->loop), s) == -1)
		return (-1);
	on_heartbeat(web);
	web->is_running = bk_thread_start(&web->thread, thread_main, web) == 0;
	return (web->is_running ? 0 : -1);
}

/* Stop the HTTP thread, and complete the requests that it has forwarded. */
static void
stop(struct bk_web *web)
{
	struct query *q;

	(void)pthread_mutex_lock(&web->lock);
	web->is_stopping = true;
	(void)pthread_mutex_unlock(&web->lock);
	bk_wake_up(web->responses.wake);
	(void)pthread_join(web->thread, NULL);
	while ((q = take(web, &web->requests)) != NULL) {
		send_unavailable(q->req, "ending");
		free(q);
	}
	on_responses(web);
}

struct bk_web *
bk_web_new(struct bk_loop *loop, const struct bk_sockets *s,
    const struct bk_web_pages *pages, void *arg)
{
	struct bk_web *web;
	size_t i;

	errno = 0;
	if (s->n == 0 || (web = calloc(1, sizeof(*web))) == NULL)
		return (NULL);
	for (i = 0; i < s->n; i++)
		bk_log(BK_LOG_INFO, "metrics: %s", s->names[i]);
	web->pages = *pages;
	web->arg = arg;
	(void)pthread_mutex_init(&web->lock, NULL);
	STAILQ_INIT(&web->requests.queries);
	STAILQ_INIT(&web->responses.queries);
	if (start(web, loop, s) == 0)
		return (web);
	bk_web_free(web);
	errno = ENOMEM;
	return (NULL);
}

void
bk_web_free(struct bk_web *web)
{
	if (web == NULL)
		return;
	if (web->is_running)
		stop(web);
	if (web->http != NULL)
		evhttp_free(web->http);
	bk_wake_free(web->requests.wake);
	bk_wake_free(web->responses.wake);
	bk_timer_free(web->heartbeat);
	bk_loop_free(web->loop);
	(void)pthread_mutex_destroy(&web->lock);
	free(web);
}
