/*
 * repl_state.h - the persistent replication state of one shard.
 *
 * For each remote region, the state says how far each side has replicated the
 * other's log. It also holds the newest remote message id of each topic, so
 * that no message is stored twice. A replay of the shard's log rebuilds all of
 * it.
 */
#ifndef HUB_REPL_STATE_H
#define HUB_REPL_STATE_H

#include "base/status.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/subscriptions/topics.h"
#include "meta/hub/hub_tree.h"

#include <bsd/sys/queue.h>

struct region_state {
	LIST_ENTRY(region_state) next;
	char name[BK_REGION_NAME_MAX + 1];

	/* The next fields describe replication from the remote region to the
	 * local region. */
	/* The remote region's instance id, which changes when that region is
	 * restored from a backup; "" before the first contact. */
	char instance[33];
	/* Producer id that marks the region's messages in the local log; 0
	 * before the first contact. */
	uint64_t id;
	/* The local shard has stored the messages of the remote region's log up
	 * to this position in that log. */
	struct bk_shard_position from;
	/* The remote shard's ownership epoch and owning hub at the last
	 * contact, or 0 if unknown. */
	uint64_t term, owner;
	/* Timestamp of the newest message received from the region. */
	int64_t newest_ms;
	/* The value that newest_ms had when the remote region was last restored
	 * from a backup. A restored region may send old messages again, so
	 * messages with this timestamp or an earlier one are dropped as
	 * duplicates, unless they have the region's new restore id. */
	int64_t former_ms;
	/* For each topic number, the newest message stored from the remote
	 * region. The value is the id that the remote region gave the
	 * message. */
	uint64_t *last;
	uint32_t nlast;
	/* The log record after whose storing a gap in the stream is reported, or 0. */
	uint64_t gap_ticket;

	/* The next fields describe replication from the local region to the
	 * remote region. */
	/* The remote region has stored the local log up to this position. */
	struct bk_shard_position confirmed;
	/* A backlog before `confirmed` was discarded, and the region may not know yet. */
	bool has_discarded;
	/* When the remote region began to lag, or last made progress since then (Unix
	 * time in ms), or 0 if it is not lagging. */
	int64_t behind_ms;
	/* When the region last had no backlog or had a stream, in monotonic ns, or 0
	 * if unknown. */
	int64_t served_at;
	/* The newest ledger of the local log when the remote region was last up
	 * to date, or 0 if unknown. */
	uint32_t mark_ledger;
	/* The remote region has received messages that the local log no longer
	 * has, as after a restore from a backup. Replication to the region is
	 * refused until the shard is reopened. */
	bool is_ahead;
	/* The log record whose storing shows that no other hub has taken the shard, or 0;
	 * see may_be_superseded(). */
	uint64_t proof;
	/* True if the shard's log has a record of this region's state
	 * (REC_REGION). */
	bool is_logged;
	/* The state has changed since it was last appended to the shard's
	 * log. */
	bool is_dirty;
};

struct region_set {
	LIST_HEAD(, region_state) all;
};

void regions_fini(struct region_set *rs);
struct region_state *regions_find(const struct region_set *rs,
    struct bk_bytes name);
/* Add a region with empty state. Return NULL when out of memory or if the name
 * is too long. */
struct region_state *regions_add(struct region_set *rs, struct bk_bytes name);
/* Return the remote region whose messages carry this producer id in the local
 * log, or NULL. */
struct region_state *regions_by_producer(const struct region_set *rs,
    uint64_t producer);
/* Return the region that a logged REC_MSG came from, or NULL if it was
 * published locally. This also recognizes the former format of producer ids. */
struct region_state *regions_source(const struct region_set *rs,
    const struct record *m);
/* Record the new instance id that a remote region got when it was restored from
 * a backup. This resets the position in that region's log, and the ids of the
 * newest messages received from it. Messages that the region sends again are
 * then recognized as duplicates by their timestamps; see former_ms. */
void region_renew(struct region_state *f, struct bk_bytes instance);

/* Return the id, in the remote region, of the newest message that a topic has
 * received from that region. Return 0 if there is none. */
uint64_t region_last(const struct region_state *f, uint32_t topic);
/* Record the id that a newly stored message has in the remote region. */
void region_record(struct region_state *f, uint32_t topic, uint64_t id);
void regions_forget_topic(struct region_set *rs, uint32_t topic);
/* For each remote region, append the id of the topic's newest message from that region
 * to `out`. These ids form the vector clock in a Hedwig Message, and are encoded as
 * its field `vector`. */
void regions_vector(const struct region_set *rs, uint32_t topic,
    struct bk_buf *out);

/*
 * Encode a region's state as records and pass them to put(). `body` is a
 * scratch buffer. region_save(), region_save_vector() and put() return 0, or -1
 * on failure.
 *
 * The body of a REC_REGION is the length-prefixed instance id and then these
 * varints: from.ledger, from.entry, confirmed.ledger, confirmed.entry,
 * behind_ms, newest_ms, former_ms, term and owner. The decoder also accepts a
 * body that ends after behind_ms or after former_ms.
 *
 * The body of a REC_VECTOR has two varints for each topic with messages from
 * the region: the topic's number minus that of the previous topic, and the
 * remote id of the topic's newest message from the region.
 */
typedef int region_put_fn(void *arg, const struct record *r);
int region_save(const struct region_state *f, struct bk_buf *body,
    region_put_fn *put, void *arg);
int region_save_vector(const struct region_state *f, struct bk_buf *body,
    region_put_fn *put, void *arg);
/* Restore a remote region's state from a REC_REGION or REC_VECTOR log record.
 * Return BK_OK, BK_EBADMETA or BK_ENOMEM. */
enum bk_status regions_load(struct region_set *rs, const struct record *r);

#endif
