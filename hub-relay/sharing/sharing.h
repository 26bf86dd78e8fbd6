/*
 * sharing.h - divides the messages of a subscription among several workers.
 *
 * A shared subscription has one attachment, like any other. The attachment's
 * client is a pool: the set of workers that have subscribed. All subscriptions
 * with the same workers use the same pool, so an idle one costs no memory of
 * its own.
 */
#ifndef HUB_SHARING_H
#define HUB_SHARING_H

#include "hub-relay/delivery/deliver.h"

/* Return the client of the pool that has the connection `c` and the workers of
 * the attachment `a`, which may be NULL. `id` identifies the client across
 * reconnects. Return NULL when out of memory. */
struct client *pool_with(struct client *c, uint32_t id,
    const struct attachment *a);
/*
 * Add the connection `c` to the workers of an attachment. `pool` is the result
 * of pool_with(). `held` lists the jobs that the worker still has from an
 * earlier connection; append the ids of those that it may keep to `kept`. The
 * attachment may be freed if it is idle. Call worker_resume() after sending the
 * response.
 */
void worker_join(struct client *c, struct attachment *a, struct client *pool,
    struct bk_bytes held, struct bk_buf *kept);
/* If `c` is a worker of the attachment, give its jobs there to the other
 * workers. Return true if it was the only worker; the caller must then detach
 * the attachment. Otherwise the attachment may be freed if it is idle. */
bool worker_leave(struct client *c, struct attachment *a);
/* Remove a closed connection from all subscriptions. If `may_return` is true, the
 * hub has closed it, and the worker's jobs stay reserved for a while. */
void worker_closed(struct client *c, bool may_return);
/* Return the client id with which a worker has subscribed, or 0. */
uint32_t worker_id(struct client *c);
/* Return the connection of the worker that holds a job, or NULL. */
struct client *worker_holding(const struct job *j);
/* Set which jobs a worker wants. Call worker_set_credit() afterwards. */
void worker_set_choice(struct client *c, struct bk_hub_choice choice);
/* Set a worker's order of topics, unless it has one. An invalid order ends the connection. */
void worker_set_order(struct client *c, struct bk_env *env,
    struct bk_bytes order);
/* Limit the unfinished jobs of a worker, from all subscriptions together. */
void worker_set_credit(struct client *c, uint64_t credit);
/* Assign waiting jobs to a connection while it can accept them. */
void worker_resume(struct client *c);

/* Report that jobs_apply() has applied the outcome of the connection `c` to the
 * job `j`. */
void queue_note(struct job_list *l, struct client *c, const struct job *j,
    enum bk_hub_outcome_kind kind);
/* Return true if the list, which may be NULL, has workers with a limit per topic. */
bool queue_is_limited(const struct job_list *l);
/* Assign the jobs that a limit or a pause no longer holds back; see queue_last_place(). */
void queue_fill_places(struct job_list *l);
/* Report that the shard's clock and the times of the jobs have moved. */
void queue_clock_moved(struct job_list *l, int64_t step_ms);

#endif
