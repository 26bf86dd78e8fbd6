/* http.h - supplies the entries of HTTP requests, and replies once they are stored. */
#ifndef ADD_HTTP_H
#define ADD_HTTP_H

#include "bk-add/bk-listen/endpoints.h"
#include "bk-add/writer/append/waiting.h"
#include "daemon/http/http_server.h"

struct http;

/* `wake` is triggered when a request is queued. The health check fails while `waiting`
 * shows a wait. */
struct http *http_new(struct bk_loop *loop, const struct waiting *waiting,
    const struct endpoints *e, struct bk_wake *wake);
/* Refuse the remaining requests, and free `h`. */
void http_free(struct http *h);
struct bk_http_server *http_server_of(const struct http *h);
/* Create a server for the HTTP sockets of `e`, with the receiver's limits and warnings. */
struct bk_http_server *http_listen(struct bk_loop *loop,
    const struct endpoints *e,
    void (*handle)(void *arg, struct evhttp_request *req), void *arg);
/* Reply with the constant line `text`, and report a refusal. */
void http_reply(struct bk_http_server *s, struct evhttp_request *req, int code,
    const char *text);

/* Return whether a queued request waits for its turn. */
bool http_is_ready(const struct http *h);
/* Get the next entry, as senders_next() does. A turn consists of one whole body. */
enum bk_status http_next(struct http *h, uint64_t taken,
    struct bk_input_item *item);
/* Return the prefix of --with-sender for that entry. */
struct bk_bytes http_prefix(const struct http *h);
/* Return whether a request waits for its reply. */
bool http_awaits_confirmation(const struct http *h);
/* Report that the first `stored` entries of all inputs are stored. */
void http_confirm(struct http *h, uint64_t stored);
/* Refuse all requests that are not complete yet, and stop using the listening sockets. */
void http_stop(struct http *h);

#endif
