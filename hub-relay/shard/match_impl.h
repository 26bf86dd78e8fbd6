/*
 * match_impl.h - the pattern subscriptions of a shard, shared by these files:
 *   match.c        stored patterns, which create ordinary subscriptions
 *   match_watch.c  tells connected clients which topics match
 *   match_query.c  serves BK_QUERY_MATCH
 */
#ifndef HUB_MATCH_IMPL_H
#define HUB_MATCH_IMPL_H

#include "hub-relay/conn/client.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/pattern.h"
#include "wire/hedwig_match.h"

struct shard;
struct watcher;

struct matching {
	struct pattern_list stored;
	size_t nstored;
	LIST_HEAD(, watcher) watchers;
	size_t nwatchers;
	uint64_t serials; /* number of watchers created so far */
	bool is_logged;   /* the shard's log has had a REC_PATTERN */
};

/* A BK_QUERY_MATCH that is being served. */
struct match_query {
	struct shard *s;
	struct client *c;
	uint64_t txn_id;
	struct bk_bytes glob;
	struct bk_hub_match_request m;
	uint32_t subscriber; /* interned name */
	/* One pattern with this glob for each of the client's subscribe
	 * rights. */
	struct pattern_list allowed;
};

/* match_query.c */
void match_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* match.c */

/* Store a pattern with the glob and grant of `like` and these encoded
 * preferences. If it is stored already, update its preferences. Return false
 * when out of memory or if the shard has failed. */
bool match_store(struct shard *s, uint32_t subscriber,
    const struct pattern *like, struct bk_bytes prefs);
/* Delete a stored pattern, and the subscriptions that only it selects. */
void match_remove(struct shard *s, struct pattern *p);
struct bk_bytes match_prefs(const struct shard *s, const struct pattern *p);
/* Return true if a stored pattern of this subscriber selects the topic. */
bool match_covers(const struct shard *s, uint32_t subscriber,
    struct bk_bytes topic);
/* Give a topic the subscriptions of the stored patterns that select it, and
 * report it to the watchers. Call this for every new topic, even in a replay.
 * Return 0, or -1 when out of memory. */
int match_topic(struct shard *s, uint32_t topic);
/* Create the topic of a SUBSCRIBE if a stored pattern selects it, so that the
 * request finds the pattern's subscription. */
void match_prepare(struct shard *s, const struct bk_hub_request *r);
/* Return true if only patterns keep a topic in use, and none of their
 * subscribers has a message to receive. */
bool match_is_idle(const struct shard *s, uint32_t topic);
/* End the sessions of an idle topic that is about to be removed. Return false
 * if the topic must stay, because a subscriber would not be told when it is
 * recreated or because an evicted session still refers to it. */
bool match_release(struct shard *s, uint32_t topic);
enum bk_status match_replay(struct shard *s, const struct record *r);
/* Append the stored patterns to the log, directly after a snapshot. */
void match_save(struct shard *s);
/* Return true if match_save() may have written this record. */
bool match_is_saved(const struct record *r);
void match_fini(struct shard *s);

/* match_watch.c */

/* Respond with the next page of matching topics. With BK_MATCH_WATCH, start
 * watching if the client is not doing so yet. */
void watch_respond(struct match_query *q);
/* Return true if the query asks, without BK_MATCH_FORCE, to watch a stored
 * pattern that another client is using or may be about to reconnect to. */
bool watch_is_in_use(const struct match_query *q);
/* Report a new topic to the watchers. Return 0, or -1 when out of memory. */
int watch_topic(struct shard *s, uint32_t topic);
/* Return true if the client watches a pattern that selects the topic for this
 * subscriber. */
bool watch_covers(const struct shard *s, const struct client *c,
    uint32_t subscriber, struct bk_bytes topic);
/* Return true if a connected client consumes a stored pattern. */
bool watch_is_connected(const struct shard *s, const struct pattern *p);
/* Drop the watchers of a removed pattern, and tell their clients to repeat the
 * query. They then learn of the removal. */
void watch_removed(const struct match_query *q);
/* Keep new topics until the watchers without a stored pattern have had time to
 * subscribe. watch_keep_topics() clears the topics' idle marks, and
 * watch_keep_messages() lowers their watermarks. */
void watch_keep_topics(struct shard *s);
void watch_keep_messages(struct shard *s);
/* Forget the watchers whose connections have closed, and let waiting ones take
 * their place. Call this once a second. */
void watch_tick(struct shard *s);
/* Forget all watchers. Unless `why` is NULL, close their connections. */
void watch_end_all(struct shard *s, const char *why);

#endif
