/* steer_impl.h - the handlers of an operator's requests about jobs. */
#ifndef HUB_STEER_IMPL_H
#define HUB_STEER_IMPL_H

#include "hub-relay/shard/shard_impl.h"
#include "wire/hedwig/hedwig_jobs.h"

/* steer.c */

/* Decode a request's parameters into *q, and limit q->within to the existing ids. Set *m
 * to its subscription and return that. Otherwise refuse the request and return NULL. */
struct sub *steer_decode(struct shard *s, struct client *c,
    const struct bk_hub_request *r, struct bk_hub_jobs_query *q,
    struct sub_key *m);
/* Send a result once the log is stored. */
void steer_respond(struct shard *s, struct client *c, uint64_t txn_id,
    const struct bk_hub_jobs_result *result);
void steer_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* A subscription's only consumer keeps failed jobs itself, and may have missed commands
 * while it was disconnected. steer_put_skipped() appends the skipped ids for the response
 * to its SUBSCRIBE, and steer_repeat_run_now() sends the event that follows. */
void steer_put_skipped(const struct attachment *a, struct bk_buf *out);
void steer_repeat_run_now(struct shard *s, const struct attachment *a);

/* query_jobs.c */
void query_jobs(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* requeue.c */
void requeue_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

#endif
