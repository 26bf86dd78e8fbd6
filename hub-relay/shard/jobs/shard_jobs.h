/* shard_jobs.h - a shard's requests about jobs. */
#ifndef HUB_SHARD_JOBS_H
#define HUB_SHARD_JOBS_H

#include "hub-relay/shard/shard_impl.h"

/* outcomes.c */

void outcomes_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* Apply a request's outcomes. Send no response. */
void outcomes_apply(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* Append the first and last id of each finished range after b->consumed to `out`,
 * as far as they fit into a response. */
void outcomes_put_finished(const struct backlog *b, struct bk_buf *out);
void outcomes_stats(const struct shard *s, struct shard_stats *f);

#endif
