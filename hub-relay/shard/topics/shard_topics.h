/* shard_topics.h - a shard's topics and their messages. */
#ifndef HUB_SHARD_TOPICS_H
#define HUB_SHARD_TOPICS_H

#include "hub-relay/shard/shard_impl.h"

/* watermark.c */
/* The reclaim_needed_fn of a shard. It reflects the last watermarks_compute(). */
struct bk_id_range watermark_needed(void *arg, uint32_t topic, uint64_t id);
/* Return the id of a topic's oldest message that can still be read. `hits`
 * holds the first `n` log entries that the index lists for the topic; some of
 * them may have been deleted to free space. */
uint64_t watermark_first_stored(struct shard *s, uint32_t topic,
    const struct index_hit *hits, size_t n);
/* Return the first id from `id` onwards that the topic's subscriptions or retention
 * policy need. A message that is not published yet counts as needed. `arg` is the
 * shard. */
uint64_t watermark_next_needed(void *arg, uint32_t topic, uint64_t id);
/* Return true if finished messages after the id `consumed` may have been deleted,
 * although an older message is still needed. `ledger` is deferral.first_ledger. */
bool watermark_has_holes(struct shard *s, uint32_t topic, uint64_t consumed,
    uint32_t ledger);
/* Append the first and last id of each range after the id `consumed` that a topic no
 * longer needs, as varints. */
void watermark_put_holes(struct shard *s, uint32_t topic, uint64_t consumed,
    struct bk_buf *out);
/* Prepare a subscription's seek to the position `consumed`, for which
 * watermark_has_holes() is true, so that it will not expect the deleted messages.
 * Return the frontier for position_set(). */
uint64_t watermark_avoid_holes(struct shard *s, struct sub_key m,
    uint64_t consumed);
/* Determine the needed messages from the subscriptions' state in memory. */
void watermarks_compute(struct shard *s);
/*
 * Remember the last message id of a topic that is about to be removed. A new
 * topic may reuse the topic number, and the index would then list the old
 * messages under the new topic. The remembered id stops the new topic's
 * retention policy from keeping them.
 *
 * The id is not saved in snapshots.
 * Without it, the old messages take up space until the policy expires a message
 * of the new topic.
 */
void watermarks_note_removal(struct shard *s, uint32_t topic);
/* Remove the messages that are no longer needed from the index in memory. */
void watermarks_prune(struct shard *s);
/* Return the oldest message id that is known to belong to this topic, and not
 * to a removed topic that had the same number. The result is the lowest of
 * three ids: `limit`, the topic's oldest unconsumed id, and the oldest id
 * recorded for its retention policy. */
uint64_t watermark_oldest_id(const struct shard *s, uint32_t topic,
    uint64_t limit);

/* refusal.c */

/* Return true if a subscriber, pattern or retention policy may need the messages of the
 * topic `name`, or if a remote region may request them later. Here and below, `topic` may
 * be TOPIC_NONE. */
bool refusal_is_kept(const struct shard *s, struct bk_bytes name,
    uint32_t topic);
enum bk_hub_refusal refusal_of(const struct shard *s,
    const struct bk_hub_request *r, uint32_t topic);
/* Return the refusal that a message would get if it had to be kept. */
enum bk_hub_refusal refusal_predict(const struct shard *s, struct bk_bytes name,
    bool is_encrypted);
/* Send a refusal, or make the client retry if a subscriber may be about to reconnect.
 * `stored_ids` lists the request's first messages, if an earlier attempt stored them. */
void refusal_respond(struct shard *s, struct client *c, uint64_t txn_id,
    enum bk_hub_refusal refusal, struct bk_bytes stored_ids);

/* publish.c */

/* Like shard_put_message(), for a message that only one subscriber gets. The other
 * subscriptions skip its id at once, so that it does not count towards their lag. */
void shard_put_message_for(struct shard *s, struct record *r,
    struct bk_hub_message *m, struct bk_bytes recipient);
void publish(struct shard *s, struct client *c, const struct bk_hub_request *r);
/* Append the delayed message `d`, with the body and header in `m`, to its topic. */
void publish_due(struct shard *s, const struct delayed *d,
    struct bk_hub_message *m);

/* delete.c */
void delete_topic(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
/* Return true if a topic must get no messages, because it is about to be deleted. */
bool delete_blocks(struct shard *s, uint32_t topic);
/* Refuse a PUBLISH and return true if its topic is about to be deleted. */
bool delete_refuses(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void delete_fini(struct shard *s);

/* query.c */
enum search_need query_topic(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
void query_topics(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void set_retention(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

#endif
