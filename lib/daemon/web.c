/* web.c - serves /metrics, /ready and /live with libevent's HTTP server. */
#include "daemon/web.h"

#include "base/log.h"
#include "daemon/process_metrics.h"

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

struct bk_web {
	struct evhttp *http;
	struct bk_web_pages pages;
	void *arg;
};

static void
send_response(struct evhttp_request *req, int code, const char *type,
    struct bk_bytes text)
{
	struct evbuffer *body = evhttp_request_get_output_buffer(req);

	if (evhttp_add_header(evhttp_request_get_output_headers(req),
		"Content-Type", type) == -1 ||
	    evbuffer_add(body, text.data, text.len) == -1)
		code = HTTP_INTERNAL;
	evhttp_send_reply(req, code, NULL, NULL);
}

static void
send_line(struct evhttp_request *req, int code, const char *line)
{
	struct bk_buf text;

	bk_buf_init(&text);
	(void)bk_buf_printf(&text, "%s\n", line);
	send_response(req, code, "text/plain", bk_buf_content(&text));
	bk_buf_fini(&text);
}

static void
collect_metrics(void *arg, struct bk_metrics *m)
{
	struct bk_web *web = arg;

	web->pages.metrics(web->arg, m);
	bk_process_metrics(m);
}

static void
on_metrics(struct evhttp_request *req, void *arg)
{
	struct bk_buf text;

	bk_buf_init(&text);
	if (bk_metrics_text(collect_metrics, arg, &text) == 0)
		send_response(req, HTTP_OK, METRICS_TYPE,
		    bk_buf_content(&text));
	else
		send_line(req, HTTP_INTERNAL, "out of memory");
	bk_buf_fini(&text);
}

static void
on_ready(struct evhttp_request *req, void *arg)
{
	const struct bk_web *web = arg;
	const char *why = web->pages.unready(web->arg);

	if (why == NULL)
		send_line(req, HTTP_OK, "ready");
	else
		send_line(req, HTTP_SERVUNAVAIL, why);
}

static void
on_live(struct evhttp_request *req, void *arg)
{
	(void)arg;
	send_line(req, HTTP_OK, "live");
}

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
	if (set_up(web, bk_loop_base(loop), s) == 0)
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
	if (web->http != NULL)
		evhttp_free(web->http);
	free(web);
}
