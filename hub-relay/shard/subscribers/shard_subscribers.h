/* shard_subscribers.h - a shard's requests about subscriptions. */
#ifndef HUB_SHARD_SUBSCRIBERS_H
#define HUB_SHARD_SUBSCRIBERS_H

#include "hub-relay/shard/shard_impl.h"

/* prefs.c */

/* Set an attachment's limit on unconsumed messages and its filter from a
 * subscription's preferences and those `given` in the request. The caller must first
 * set p->is_native, which is false for Apache's client. */
void prefs_apply(const struct bk_hub_prefs *prefs,
    const struct bk_hub_prefs *given, struct attachment_params *p);
/* Merge the given preferences into the old ones, and encode the result in s->scratch.
 * `creates` is true if the request creates the subscription or pattern. */
void prefs_merge(struct shard *s, struct bk_bytes old,
    const struct bk_hub_prefs *given, bool creates,
    struct bk_hub_prefs *merged);
/* Replace a subscription's preferences, and log them unless the shard is read-only.
 * Return false at the limit on distinct preferences. */
bool prefs_store(struct shard *s, uint32_t topic, struct sub *sub,
    const struct bk_hub_prefs *prefs);

/* workers.c */

/* Return true if a SUBSCRIBE comes from a worker of a shared subscription. */
bool is_worker_request(const struct bk_hub_request *r);
/* Return true if a worker may join the workers of the attachment `a` without
 * changing their position or filter. `a` may be NULL. */
bool may_join(const struct shard *s, const struct bk_hub_request *r,
    const struct attachment *a, const struct sub *sub);

/* limit.c; each function returns false after responding with an error. */

/* Check the limit per topic of a SUBSCRIBE. `sub` is the existing subscription, or
 * NULL. */
bool limit_admits(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic, const struct sub *sub);
/* Check a query's limit against its pattern, which may be NULL, and against its topics. */
bool limit_admits_pattern(const struct match_query *q,
    const struct pattern *stored);
/* Give a query's limit to the existing subscriptions that it selects. */
bool limit_spread(const struct match_query *q);

/* subscribe.c */
enum search_need subscribe(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);

/* unsubscribe.c */
void unsubscribe(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void close_subscription(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* pause.c */

/* Check that the shard can store a pause or its end. Otherwise refuse the request. */
bool pause_is_possible(struct shard *s, struct client *c, uint64_t txn_id);
/* Begin a pause of `pause_ms`, or end it if that is 0. Fail like prefs_store(). */
bool pause_subscription(struct shard *s, uint32_t topic, struct sub *sub,
    int64_t pause_ms);
/* Do the same for the future topics of `p`, or only for those that `part` selects. Return
 * BK_ETOOBIG if the pattern has too many parts, or BK_ENOMEM. */
enum bk_status pause_pattern(struct shard *s, const struct pattern *p,
    const struct pattern *part, int64_t pause_ms);
void pause_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* End the pauses whose time is up. Call this once a second. */
void pause_tick(struct shard *s);
void pause_stats(const struct shard *s, struct shard_stats *f);

/* resume.c */
void resume_subscriptions(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* check.c */
void check_retained(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* remote_loss.c */

/* If a subscription is marked, warn its new consumer and clear the mark. Fail like
 * prefs_store(). */
bool remote_loss_notify(struct shard *s, struct client *c, uint32_t topic,
    struct sub *sub);

/* query_subs.c */
void query_subscriptions(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

#endif
