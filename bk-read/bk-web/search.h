/*
 * search.h - runs searches, and streams each one's output as the reply to its request.
 *
 * A reply consists of lines. One that begins with a brace is a line of the child's output. The
 * others are ["stderr", TEXT], ["error", TEXT] and finally ["exit", STATUS].
 */
#ifndef WEB_SEARCH_H
#define WEB_SEARCH_H

#include "bk-read/bk-web/query.h"
#include "daemon/http/http_server.h"

struct searches;

/* This handles SIGCHLD. Return NULL if SIGCHLD cannot be watched. */
struct searches *searches_new(struct bk_loop *loop,
    struct bk_http_server *http);
/* End all searches, and wait for their processes. `all` may be NULL. */
void searches_free(struct searches *all);
/* Return the number of searches whose reply or process has not ended. */
size_t searches_count(const struct searches *all);
/* Start a search, which then owns `req`. Return 0, or -1 with errno and without a reply. */
int searches_start(struct searches *all, const struct query *q,
    struct evhttp_request *req);

#endif
