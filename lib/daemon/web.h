/*
 * web.h - what a daemon tells by HTTP, on sockets of its own:
 *
 *	/metrics	all its figures, in Prometheus' text format
 *	/ready		200 while it serves clients, else 503 with the reason
 *	/live		200: its loop turns
 *
 * It only reads. It has no password: bind it where only those connect who may
 * know.
 */
#ifndef BK_WEB_H
#define BK_WEB_H

#include "daemon/sockets.h"
#include "tool/report/metrics.h"

struct bk_web;

struct bk_web_pages {
	bk_metrics_cb *metrics;
	/* NULL when it serves; why not, in a few words, valid until the next
	 * call. */
	const char *(*unready)(void *arg);
};

/* Answer on all these sockets, which stay the caller's and open as long. pages are
 * copied. NULL when out of memory, or if there are none: errno is 0 then. */
struct bk_web *bk_web_new(struct bk_loop *loop, const struct bk_sockets *s,
    const struct bk_web_pages *pages, void *arg);
/* NULL is fine. */
void bk_web_free(struct bk_web *web);

#endif
