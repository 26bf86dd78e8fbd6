/* http_server_impl.h - what http_server.c and http_request.c share. */
#ifndef BK_HTTP_SERVER_IMPL_H
#define BK_HTTP_SERVER_IMPL_H

#include "daemon/http/http_server.h"

#include <bsd/sys/queue.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>

#define RETRY_AFTER "5"

struct connection {
	/* This key must be the first member. It is NULL while lingering. */
	struct bufferevent *bev;
	struct bk_http_server *s;
	struct evhttp_connection *evcon;
	TAILQ_ENTRY(connection) link, receiving_link;
	/* The input of a REFUSED connection is discarded until it closes. */
	enum { IDLE, RECEIVING, AWAITING_REPLY, REFUSED } state;
	bool has_replied;
	struct bk_http_scan scan;
	int64_t active_at; /* The last accept, reply or progress. */
	/* This closes the connection, or ends its lingering. */
	struct bk_timer *end;
	size_t buffered; /* This connection's part of s->buffered. */
	/* These two are set while a reply is streamed. */
	void (*closed)(void *arg), *closed_arg;
	/* These two exist while lingering. */
	int fd;
	struct bk_fd *watch;
};

struct bk_http_server {
	LIST_ENTRY(bk_http_server) link;
	struct bk_loop *loop;
	struct bk_http_config config;
	struct evhttp *http;
	struct evhttp_bound_socket *sockets[BK_LISTEN_MAX];
	size_t nsockets;
	void (*changed)(void *arg), *changed_arg;
	struct bk_timer *resume, *close_idle;
	TAILQ_HEAD(, connection) all; /* In the order of active_at. */
	void *by_bev;                 /* A tree for tsearch(). */
	/* The connections with incomplete requests, the newest first. */
	TAILQ_HEAD(, connection) receiving;
	size_t count, limit;
	/* The memory of the requests without a reply, and the small requests' part of it. */
	size_t buffered, small;
	int64_t next_warning;
	bool is_accepting, lacks_descriptors;
};

/* Set a connection's state, and the memory that its request occupies. */
void bk_http_set_state(struct connection *c, unsigned state, size_t buffered);
/* Discard all present and future input. evhttp keeps some connections open after a refusal,
 * and must not find another request there. */
void bk_http_discard_input(struct connection *c);
/* Discard an incomplete request, and report it to config.failed(). */
void bk_http_report(struct connection *c, int code, enum bk_http_failure why);
/* Send as much of the queued output as the socket accepts now, and then stop all I/O. */
void bk_http_flush(struct connection *c);
/* Refuse an incomplete request. evhttp may still be using the connection, which closes later. */
void bk_http_refuse(struct connection *c, int code, enum bk_http_failure why);
/* Account for the input of an idle connection, if that input begins a request. */
void bk_http_begin_request(struct connection *c);
/* These are the callbacks of a connection's two buffers. */
void bk_http_on_input(struct evbuffer *input,
    const struct evbuffer_cb_info *info, void *arg);
void bk_http_on_output(struct evbuffer *output,
    const struct evbuffer_cb_info *info, void *arg);

#endif
