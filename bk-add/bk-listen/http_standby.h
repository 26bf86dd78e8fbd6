/* http_standby.h - refuses HTTP requests while the main thread waits for the cluster, and
 * therefore has no event loop yet. */
#ifndef ADD_HTTP_STANDBY_H
#define ADD_HTTP_STANDBY_H

#include "bk-add/bk-listen/endpoints.h"
#include "daemon/process/loop_thread.h"

/* The members are private. Initialize the struct to zero. */
struct http_standby {
	struct bk_loop_thread thread;
	struct bk_http_server *server;
	struct bk_timer *begin;
};

/* Start a thread if `e` has HTTP sockets. Return -1 if out of resources. */
int http_standby_start(struct http_standby *s, const struct endpoints *e);
/* End that thread, and close its connections. Call this even after a failure. */
void http_standby_stop(struct http_standby *s);

#endif
