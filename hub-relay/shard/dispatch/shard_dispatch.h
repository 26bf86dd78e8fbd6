/* shard_dispatch.h - a shard's dispatcher, and the searches after which it serves a request again. */
#ifndef HUB_SHARD_DISPATCH_H
#define HUB_SHARD_DISPATCH_H

#include "hub-relay/shard/shard_impl.h"

/* serve.c */

/* Serve a request. deferral is NULL unless the request was deferred earlier. */
void shard_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);

/* retry.c */

/* Look up the oldest retained id of a topic, and then serve the request
 * again. */
void defer_for_first_id(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic);
/* Serve a request of defer_for_job() again with the job's result, and free `h`. */
void deferred_resume(struct deferred *h, const struct deferral *result);
/* The callback of the retry timer. `arg` is the shard. */
void deferred_retry(void *arg);

/* since.c */

/* Defer a SUBSCRIBE that seeks to a time, and run the next step of the search
 * for its starting message. The request is served again when that step ends. */
void since_search(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic,
    const struct deferral *deferral);

#endif
