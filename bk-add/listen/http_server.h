/*
 * http_server.h - libevent's HTTP server, with limits on its connections and its memory.
 */
#ifndef ADD_HTTP_SERVER_H
#define ADD_HTTP_SERVER_H

#include "bk-add/listen/endpoints.h"

#include <event2/http.h>

/* The limit on a body, before and after decompression. */
#define HTTP_BODY_MAX ((size_t)32 << 20)

struct http_server;

/* Serve the HTTP sockets of `e`, once a limit on the connections is set. Each complete request
 * goes to handle(), and stays valid until http_server_reply(), even if its connection closes.
 * Only one server may exist at a time. Return NULL if out of memory. */
struct http_server *http_server_new(struct bk_loop *loop,
    const struct endpoints *e,
    void (*handle)(void *arg, struct evhttp_request *req), void *arg);
/* All requests must have their replies. Send those, refuse the incomplete requests, and close
 * the connections. */
void http_server_free(struct http_server *s);

/* Accept connections while there are fewer than `limit`. */
void http_server_limit(struct http_server *s, size_t limit);
size_t http_server_count(const struct http_server *s);
/* Call changed() whenever that count changes, except in http_server_free(). */
void http_server_watch(struct http_server *s, void (*changed)(void *arg),
    void *arg);
/* Stop using the listening sockets, and close each connection after its next reply. */
void http_server_stop(struct http_server *s);

/* Send a reply whose body is the line `text`. */
void http_server_reply(struct http_server *s, struct evhttp_request *req,
    int code, const char *text);

#endif
