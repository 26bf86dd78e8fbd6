/*
 * http_server.h - libevent's HTTP server, with limits on its connections and its memory.
 */
#ifndef BK_HTTP_SERVER_H
#define BK_HTTP_SERVER_H

#include "daemon/http/http_scan.h"
#include "loop/listen/listen.h"

#include <event2/http.h>

/* The shortest time between two warnings of one kind. */
#define BK_HTTP_WARNING_INTERVAL (600 * BK_SECOND)

struct bk_http_server;

struct bk_http_config {
	/* The listening sockets, which the caller keeps open. */
	const int *fds;
	size_t nfds;
	size_t body_max;
	int idle_seconds;
	/* At the limit on connections, close the oldest idle one, so that no client waits.
	 * handle() must then reply at once, and closed connections do not linger. */
	bool closes_idle;
	/* This receives each complete request, which stays valid until bk_http_reply(), even if
	 * its connection closes. */
	void (*handle)(void *arg, struct evhttp_request *req);
	void *arg;
	/* This reports each request that does not reach handle(). It may be NULL. */
	void (*failed)(const char *peer, int code, enum bk_http_failure why);
};

/* Serve the sockets, once a limit on the connections is set. A loop may have only one server,
 * and its thread must block or ignore SIGPIPE. Return NULL if out of memory. */
struct bk_http_server *bk_http_server_new(struct bk_loop *loop,
    const struct bk_http_config *config);
/* Send the queued replies, refuse the incomplete requests, and close the connections. The
 * caller must have replied to every request. */
void bk_http_server_free(struct bk_http_server *s);

/* Accept connections while there are fewer than `limit`. */
void bk_http_server_limit(struct bk_http_server *s, size_t limit);
size_t bk_http_server_count(const struct bk_http_server *s);
/* Call changed() whenever that count changes, except in bk_http_server_free(). */
void bk_http_server_watch(struct bk_http_server *s, void (*changed)(void *arg),
    void *arg);
/* Stop using the listening sockets, and close each connection after its next reply. */
void bk_http_server_stop(struct bk_http_server *s);

/* Send a reply whose body is the request's output buffer. */
void bk_http_reply(struct bk_http_server *s, struct evhttp_request *req,
    int code);
/* Begin a reply with the status 200, whose body the caller sends with evhttp_send_reply_chunk().
 * If the connection ends first, even while the reply is idle, closed() is called. The caller must
 * call bk_http_stream_end() in either case, which closes the connection after the reply. */
void bk_http_stream_begin(struct bk_http_server *s, struct evhttp_request *req,
    void (*closed)(void *arg), void *arg);
void bk_http_stream_end(struct bk_http_server *s, struct evhttp_request *req);

#endif
