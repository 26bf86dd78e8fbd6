/* hub_jobs.h - blocking calls that list and move the jobs of a subscription. */
#ifndef BK_HUB_JOBS_H
#define BK_HUB_JOBS_H

#include "client/hub/hub.h"
#include "wire/hedwig/hedwig_jobs.h"

/* The caller sets `hub`, `topic` and `query`, zeroes the rest, and finally frees
 * `storage`. One struct can serve several calls. */
struct bk_hub_jobs_call {
	struct bk_hub *hub;
	struct bk_bytes topic;
	struct bk_hub_jobs_query query;

	struct bk_hub_jobs_result result; /* points into `storage` */
	struct bk_buf storage;
};

/* Send BK_HUB_REQ_JOBS, _STEER, _REQUEUE or _PAUSE, and wait for the result. The request
 * cannot be withdrawn, so nothing may cancel the wait. BK_ENOENTRY means that the subscription
 * does not exist, and BK_EBADREQ that the hub is Apache's. */
enum bk_status bk_hub_jobs_send(struct bk_hub_jobs_call *c,
    enum bk_hub_type type);
/* List the jobs that are published so far, and call visit() with each page in c->result.
 * Stop at the first error, also of visit(). This changes c->query.within. */
enum bk_status bk_hub_jobs_list(struct bk_hub_jobs_call *c,
    enum bk_status (*visit)(void *arg), void *arg);

#endif
