/*
 * web.h - a daemon's HTTP endpoints for monitoring, on separate sockets:
 *
 *	/metrics   all metrics, in the Prometheus text format
 *	/ready     200 while writes can succeed, otherwise 503 with the reason
 *	/live      200 as long as the event loop runs
 *
 * All three return 503 while the event loop is blocked. A daemon can add
 * further endpoints (struct bk_web_probe). While the loop is blocked, those
 * endpoints repeat their last reply.
 *
 * The endpoints are read-only and have no authentication, so they should be
 * bound only to an address that trusted clients can reach.
 */
#ifndef BK_WEB_H
#define BK_WEB_H

#include "daemon/conn/sockets.h"
#include "format/print/metrics.h"

struct bk_web;

struct bk_web_reply {
	int code;
	const char *type; /* The content type. */
	char body[160];
};

/* An additional read-only HTTP endpoint that reports the daemon's state. */
struct bk_web_probe {
	const char *path;
	struct bk_web_reply (*compose)(void *arg);
};
#define BK_WEB_PROBES 4

/* The callbacks that supply the content of the HTTP endpoints. They run on the
 * daemon's event loop. */
struct bk_web_pages {
	bk_metrics_cb *metrics;
	/* Returns NULL if the daemon is ready. Otherwise returns a short
	 * reason, which is valid until the next call. */
	const char *(*unready)(void *arg);
	/* An array of BK_WEB_PROBES additional endpoints, or NULL. */
	const struct bk_web_probe *probes;
};

/* Serve HTTP on the sockets in s, which the caller must keep open. *pages is
 * copied. Returns NULL with errno ENOMEM on failure, or with errno 0 if s has
 * no sockets. */
struct bk_web *bk_web_new(struct bk_loop *loop, const struct bk_sockets *s,
    const struct bk_web_pages *pages, void *arg);
/* Stop the HTTP server and free web, which may be NULL. */
void bk_web_free(struct bk_web *web);

#endif
