/*
 * http_server.c - tracks the connections of evhttp, and the bytes that it buffers for them.
 *
 * libevent 2.1 reports a request only once it has the whole body, and reports no connections.
 * It does let the caller create each connection's bufferevent, whose input buffer reveals the
 * bytes that arrive, and whose callback argument is the evhttp_connection.
 *
 * evhttp reads nothing from a connection between a request and its reply, so a connection has
 * one request at a time, and no timeout runs while the reply is pending.
 */
#include "bk-add/listen/http_server.h"

#include "base/log/log.h"

#include <assert.h>
#include <bsd/sys/queue.h>
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/listener.h>
#include <fcntl.h>
#include <search.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The limit on all requests that have no reply yet. */
#define BUFFERED_MAX ((size_t)128 << 20)
#define BLOCK_MIN 1024 /* The smallest block of an evbuffer. */
#define HEADERS_MAX 8192
#define IDLE_SECONDS 60
#define RETRY_AFTER "5"
/* Closing a socket with unread input resets the connection, and a sender that is still writing
 * would then miss its reply. The input is therefore discarded for up to this time. */
#define LINGER (10 * BK_SECOND)
#define ACCEPT_PAUSE (100 * BK_MS)

struct connection {
	/* This key must be the first member. It is NULL while lingering. */
	struct bufferevent *bev;
	struct http_server *s;
	struct evhttp_connection *evcon;
	LIST_ENTRY(connection) link;
	TAILQ_ENTRY(connection) receiving_link;
	enum { IDLE, RECEIVING, AWAITING_REPLY } state;
	size_t buffered; /* This connection's part of s->buffered. */
	/* These three exist while lingering. */
	int fd;
	struct bk_fd *watch;
	struct bk_timer *linger_end;
};

struct http_server {
	struct bk_loop *loop;
	struct evhttp *http;
	struct evhttp_bound_socket *sockets[BK_LISTEN_MAX];
	size_t nsockets;
	void (*handle)(void *arg, struct evhttp_request *req), *handle_arg;
	void (*changed)(void *arg), *changed_arg;
	struct bk_wake *evict;
	struct bk_timer *resume;
	LIST_HEAD(, connection) all;
	void *by_bev; /* A tree for tsearch(). */
	/* The connections with incomplete requests, the newest first. */
	TAILQ_HEAD(, connection) receiving;
	size_t count, limit, buffered;
	bool is_accepting, lacks_descriptors;
};

/* The functions below accept connections. */

static void
update_listeners(struct http_server *s)
{
	bool may_accept = s->count < s->limit && !s->lacks_descriptors;

	if (may_accept == s->is_accepting)
		return;
	s->is_accepting = may_accept;
	for (size_t i = 0; i < s->nsockets; i++)
		(void)(may_accept ? evconnlistener_enable :
				    evconnlistener_disable)(
		    evhttp_bound_socket_get_listener(s->sockets[i]));
}

void
http_server_limit(struct http_server *s, size_t limit)
{
	s->limit = limit;
	update_listeners(s);
}

static void
set_count(struct http_server *s, size_t count)
{
	s->count = count;
	if (s->changed != NULL)
		s->changed(s->changed_arg);
	update_listeners(s);
}

/* evhttp owns the argument of a listener's callbacks, so on_accept_error() needs this. */
static struct http_server *only_server;

static void
on_accept_error(struct evconnlistener *listener, void *http)
{
	struct http_server *s = only_server;

	(void)listener;
	(void)http;
	bk_log(BK_LOG_WARNING,
	    "temporarily unable to accept connections: %s; "
	    "check the limits on open files and memory",
	    strerror(errno));
	s->lacks_descriptors = true;
	update_listeners(s);
	bk_timer_set(s->resume, ACCEPT_PAUSE);
}

static void
on_resume(void *arg)
{
	struct http_server *s = arg;

	s->lacks_descriptors = false;
	update_listeners(s);
}

/* The functions below limit the memory. */

static void
set_state(struct connection *c, unsigned state, size_t buffered)
{
	struct http_server *s = c->s;

	if (c->state == RECEIVING && state != RECEIVING)
		TAILQ_REMOVE(&s->receiving, c, receiving_link);
	else if (c->state != RECEIVING && state == RECEIVING)
		TAILQ_INSERT_HEAD(&s->receiving, c, receiving_link);
	c->state = state;
	s->buffered += buffered - c->buffered;
	c->buffered = buffered;
}

/* Bytes count again when evhttp takes them out of the input. It does that early only with
 * chunks, and then moves whole blocks of which as much as half stays unused. A chunk that ends
 * the input takes its block along, however small the chunk is. */
static void
on_input(struct evbuffer *input, const struct evbuffer_cb_info *info, void *arg)
{
	struct connection *c = arg;
	size_t added = info->n_added + info->n_deleted;
	bool is_line_end = info->n_deleted == strlen("\r\n");

	if (evbuffer_get_length(input) == 0 && !is_line_end)
		added += BLOCK_MIN;
	set_state(c, RECEIVING, c->buffered + added);
	if (c->s->buffered > BUFFERED_MAX)
		bk_wake_up(c->s->evict);
}

/* Send what the socket takes at once of the queued reply, and refuse an incomplete request. */
static void
cut_off(struct connection *c)
{
	static const char refusal[] =
	    "HTTP/1.1 503 Service Unavailable\r\nRetry-After: " RETRY_AFTER
	    "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
	struct evbuffer *output = bufferevent_get_output(c->bev);
	const void *reply;

	assert(c->state != AWAITING_REPLY);
	if (c->state == RECEIVING)
		(void)evbuffer_add(output, refusal, sizeof(refusal) - 1);
	if ((reply = evbuffer_pullup(output, -1)) != NULL)
		(void)send(bufferevent_getfd(c->bev), reply,
		    evbuffer_get_length(output), MSG_NOSIGNAL);
	evhttp_connection_free(c->evcon);
}

static void
on_evict(void *arg)
{
	struct http_server *s = arg;

	while (s->buffered > BUFFERED_MAX && !TAILQ_EMPTY(&s->receiving)) {
		bk_log(BK_LOG_WARNING,
		    "refusing the newest HTTP request, because the unanswered requests exceed %zu bytes; send smaller batches",
		    BUFFERED_MAX);
		cut_off(TAILQ_FIRST(&s->receiving));
	}
}

/* The functions below follow a connection from its start to its end. */

static int
compare(const void *a, const void *b)
{
	uintptr_t x = (uintptr_t)(*(struct bufferevent *const *)a);
	uintptr_t y = (uintptr_t)(*(struct bufferevent *const *)b);

	return ((x > y) - (x < y));
}

/* Return NULL if the connection has closed, or if there was no memory to track it. */
static struct connection *
connection_of(const struct http_server *s, struct evhttp_request *req)
{
	struct evhttp_connection *evcon = evhttp_request_get_connection(req);
	struct bufferevent *bev =
	    evcon != NULL ? evhttp_connection_get_bufferevent(evcon) : NULL;
	struct connection **found = tfind(&bev, &s->by_bev, compare);

	return (found != NULL ? *found : NULL);
}

static void
connection_free(void *arg)
{
	struct connection *c = arg;

	LIST_REMOVE(c, link);
	bk_timer_free(c->linger_end);
	bk_fd_free(c->watch);
	if (c->fd != -1)
		(void)close(c->fd);
	set_count(c->s, c->s->count - 1);
	free(c);
}

static void
on_lingering_input(void *arg, int fd, int what)
{
	char discarded[16384];
	ssize_t n = recv(fd, discarded, sizeof(discarded), 0);

	(void)what;
	if (n == 0 || (n == -1 && errno != EAGAIN))
		connection_free(arg);
}

/* evhttp closes its descriptor when this returns. */
static void
on_close(struct evhttp_connection *evcon, void *arg)
{
	struct connection *c = arg;
	struct http_server *s = c->s;

	(void)evcon;
	set_state(c, IDLE, 0);
	(void)tdelete(c, &s->by_bev, compare);
	(void)evbuffer_remove_cb(bufferevent_get_input(c->bev), on_input, c);
	/* epoll would keep reporting the closed descriptor while its duplicate is open. */
	(void)bufferevent_disable(c->bev, EV_READ | EV_WRITE);
	c->fd = fcntl(bufferevent_getfd(c->bev), F_DUPFD_CLOEXEC, 0);
	c->bev = NULL;
	if (c->fd != -1 &&
	    (c->watch = bk_fd_new(s->loop, c->fd, BK_READABLE,
		 on_lingering_input, c)) != NULL &&
	    (c->linger_end = bk_timer_new(s->loop, connection_free, c)) != NULL)
		bk_timer_set(c->linger_end, LINGER);
	else
		connection_free(c);
}

/* This runs after evhttp has set up the connection, and before it reads from it. */
static void
on_connected(evutil_socket_t fd, short what, void *arg)
{
	struct connection *c = arg;
	struct bufferevent *bev = c->bev;
	void *evcon;

	(void)fd;
	(void)what;
	bufferevent_getcb(bev, NULL, NULL, NULL, &evcon);
	if ((c->evcon = evcon) == NULL) {
		connection_free(c);
	} else {
		evhttp_connection_set_closecb(evcon, on_close, c);
		if (tsearch(c, &c->s->by_bev, compare) == NULL ||
		    evbuffer_add_cb(bufferevent_get_input(bev), on_input, c) ==
			NULL)
			evhttp_connection_free(evcon);
	}
	(void)bufferevent_decref(bev);
}

static struct bufferevent *
on_accepted(struct event_base *base, void *arg)
{
	struct http_server *s = arg;
	struct connection *c = calloc(1, sizeof(*c));
	struct bufferevent *bev = bufferevent_socket_new(base, -1, 0);

	if (c == NULL || bev == NULL ||
	    event_base_once(base, -1, EV_TIMEOUT, on_connected, c, NULL) ==
		-1) {
		free(c);
		return (bev);
	}
	bufferevent_incref(bev);
	*c = (struct connection){.bev = bev, .s = s, .fd = -1};
	LIST_INSERT_HEAD(&s->all, c, link);
	set_count(s, s->count + 1);
	return (bev);
}

static void
on_request(struct evhttp_request *req, void *arg)
{
	struct http_server *s = arg;
	struct connection *c = connection_of(s, req);

	if (c == NULL) {
		evhttp_send_error(req, HTTP_SERVUNAVAIL, NULL);
		return;
	}
	set_state(c, AWAITING_REPLY,
	    evhttp_find_header(evhttp_request_get_input_headers(req),
		"Transfer-Encoding") != NULL ?
		c->buffered :
		evbuffer_get_length(evhttp_request_get_input_buffer(req)));
	s->handle(s->handle_arg, req);
}

void
http_server_reply(struct http_server *s, struct evhttp_request *req, int code,
    const char *text)
{
	struct evkeyvalq *headers = evhttp_request_get_output_headers(req);
	struct evbuffer *body = evhttp_request_get_input_buffer(req);
	struct connection *c = connection_of(s, req);
	/* At the limit, a waiting sender gets this connection's place. */
	bool keeps_alive = code == HTTP_OK && s->count < s->limit;

	(void)evbuffer_drain(body, evbuffer_get_length(body));
	if (!keeps_alive)
		(void)evhttp_add_header(headers, "Connection", "close");
	if (code == HTTP_SERVUNAVAIL)
		(void)evhttp_add_header(headers, "Retry-After", RETRY_AFTER);
	if (code == HTTP_BADMETHOD)
		(void)evhttp_add_header(headers, "Allow", "GET, HEAD, POST");
	if (evhttp_request_get_command(req) != EVHTTP_REQ_HEAD)
		(void)evbuffer_add_printf(evhttp_request_get_output_buffer(req),
		    "%s\n", text);
	evhttp_send_reply(req, code, NULL, NULL);
	if (c == NULL)
		return;
	set_state(c, IDLE, 0);
	/* evhttp would drop the pipelined requests if it read the end of the input now. It
	 * resumes reading once the reply is sent. */
	(void)bufferevent_disable(c->bev, EV_READ);
}

/* The functions below start and end the server. */

static int
listen_on(struct http_server *s, int fd)
{
	struct evconnlistener *l;

	if (evutil_make_socket_nonblocking(fd) == -1 ||
	    (l = evconnlistener_new(bk_loop_base(s->loop), NULL, NULL,
		 LEV_OPT_CLOSE_ON_EXEC | LEV_OPT_DISABLED, 0, fd)) == NULL)
		return (-1);
	evconnlistener_set_error_cb(l, on_accept_error);
	if ((s->sockets[s->nsockets] = evhttp_bind_listener(s->http, l)) ==
	    NULL) {
		evconnlistener_free(l);
		return (-1);
	}
	s->nsockets++;
	return (0);
}

static int
set_up(struct http_server *s, const struct endpoints *e)
{
	if ((s->evict = bk_wake_new(s->loop, on_evict, s)) == NULL ||
	    (s->resume = bk_timer_new(s->loop, on_resume, s)) == NULL ||
	    (s->http = evhttp_new(bk_loop_base(s->loop))) == NULL)
		return (-1);
	evhttp_set_allowed_methods(s->http, UINT16_MAX);
	evhttp_set_default_content_type(s->http, "text/plain");
	evhttp_set_max_headers_size(s->http, HEADERS_MAX);
	evhttp_set_max_body_size(s->http, HTTP_BODY_MAX);
	evhttp_set_timeout(s->http, IDLE_SECONDS);
	evhttp_set_bevcb(s->http, on_accepted, s);
	evhttp_set_gencb(s->http, on_request, s);
	for (size_t i = 0; i < e->nhttp; i++)
		if (listen_on(s, e->http[i]) == -1)
			return (-1);
	/* libevent writes without MSG_NOSIGNAL, and SIGPIPE would stop the run. */
	if (e->nhttp > 0)
		(void)signal(SIGPIPE, SIG_IGN);
	return (0);
}

struct http_server *
http_server_new(struct bk_loop *loop, const struct endpoints *e,
    void (*handle)(void *arg, struct evhttp_request *req), void *arg)
{
	struct http_server *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return (NULL);
	assert(only_server == NULL);
	only_server = s;
	s->loop = loop;
	s->handle = handle;
	s->handle_arg = arg;
	TAILQ_INIT(&s->receiving);
	if (set_up(s, e) == 0)
		return (s);
	http_server_free(s);
	return (NULL);
}

size_t
http_server_count(const struct http_server *s)
{
	return (s->count);
}

void
http_server_watch(struct http_server *s, void (*changed)(void *arg), void *arg)
{
	s->changed = changed;
	s->changed_arg = arg;
}

void
http_server_stop(struct http_server *s)
{
	s->changed = NULL;
	s->limit = 0;
	while (s->nsockets > 0)
		evhttp_del_accept_socket(s->http, s->sockets[--s->nsockets]);
}

void
http_server_free(struct http_server *s)
{
	struct connection *c, *next;

	if (s == NULL)
		return;
	http_server_stop(s);
	LIST_FOREACH_SAFE(c, &s->all, link, next)
		if (c->bev != NULL)
			cut_off(c);
	LIST_FOREACH_SAFE(c, &s->all, link, next)
		connection_free(c);
	if (s->http != NULL)
		evhttp_free(s->http);
	bk_wake_free(s->evict);
	bk_timer_free(s->resume);
	only_server = NULL;
	free(s);
}
