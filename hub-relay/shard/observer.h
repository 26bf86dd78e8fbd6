/*
 * observer.h - the interface between a shard and cross-region replication.
 *
 * Every shard has one observer, which struct hub supplies. The shard reports
 * its events through the callbacks below and knows nothing else about the
 * observer. The observer is required even if no remote region is configured,
 * because only it can replay the log's replication records (REC_REGION,
 * REC_VECTOR and REC_BACKLOG).
 *
 * All callbacks must be set. They may call the functions at the end of this
 * file, but must not free the shard.
 */
#ifndef HUB_OBSERVER_H
#define HUB_OBSERVER_H

#include "hub-relay/persistence/log.h"
#include "hub-relay/persistence/record.h"
#include "hub-relay/shard/shard.h"
#include "hub-relay/subscriptions/pattern.h"
#include "hub-relay/subscriptions/topics.h"

/* Positions in the shard's log that the shard keeps up to date for its
 * observer, the cross-region replication code. */
struct shard_marks {
	struct bk_shard_position head; /* the last stored entry */
	/* Topic numbers are reused. In the messages before this position, a
	 * number may mean a different topic than it does now. */
	struct bk_shard_position topics_valid;
};

/* The components of a shard that its observer may use. `claim` and `log` become
 * invalid after the ended() callback. The other fields stay valid until the
 * destroy() callback. */
struct shard_parts {
	struct hub *hub;
	struct claim *claim;
	struct log *log;
	const struct topics *topics;
	const struct shard_marks *marks;
};

/* The value that retention_floor() returns if cross-region replication needs no
 * part of the shard's log. */
#define RETAIN_NOTHING ((struct bk_shard_position){UINT32_MAX, UINT32_MAX})

struct shard_observer {
	/* Return the observer's state, which is the arg of all other callbacks,
	 * or NULL when out of memory. */
	void *(*create)(struct shard *s, struct shard_parts parts);
	void (*destroy)(void *arg);

	/* Apply a record of replication state during a replay of the log. */
	enum bk_status (*replay_state)(void *arg, const struct record *r);
	/* Called for each replayed REC_MSG. Return whether the message came from a remote region. */
	bool (*replay_message)(void *arg, const struct record *r,
	    struct bk_shard_position pos);
	/* The replay skipped a log entry, which may have held messages that
	 * were published in this region. */
	void (*replay_skipped)(void *arg, struct bk_shard_position pos);
	/* The replay is complete and the shard now serves requests. */
	void (*opened)(void *arg);

	/* Serve a replication request (FOLLOW, INTEREST or CONFIRM) from a
	 * remote region. */
	void (*request)(void *arg, struct client *c,
	    const struct bk_hub_request *r);
	/* Return true if this producer id is reserved for the messages from a
	 * remote region. Clients must not publish with such an id. */
	bool (*reserves_producer)(void *arg, uint64_t producer);
	/* The shard is about to append `n` locally published messages to the
	 * log, as consecutive records. */
	void (*publishing)(void *arg, uint32_t n);
	/* Append the vector clock for a topic's next message to `out`: the
	 * newest message id received from each remote region. Return 0, or -1
	 * when out of memory. */
	void (*put_vector)(void *arg, uint32_t topic, struct bk_buf *out);
	/* A topic gained its first local subscriber (`wanted` is true) or lost
	 * its last one. */
	void (*interest_changed)(void *arg, uint32_t topic, bool wanted);
	/* A pattern was added (`wanted` is true) or removed. If several
	 * subscribers use the same pattern, this is called for each of them. */
	void (
	    *pattern_changed)(void *arg, const struct pattern *p, bool wanted);
	/* A topic was removed, and its number may be reused. */
	void (*topic_removed)(void *arg, uint32_t topic);

	/* An entry was stored. `previous` is the position of the entry before
	 * it, and `ticket` is the sequence number of the new entry's last
	 * record. */
	void (*stored)(void *arg, uint64_t ticket,
	    struct bk_shard_position previous, const struct log_entry *entry);
	/* Called once a second while the shard serves requests. */
	void (*tick)(void *arg);
	/* Append the observer's state to the log, directly after a snapshot.
	 * Return 0, or -1 when out of memory. */
	int (*save)(void *arg);
	/* Return the log position after which entries must be kept for
	 * replication to remote regions, or RETAIN_NOTHING. */
	struct bk_shard_position (*retention_floor)(void *arg);
	/*
	 * The shard is being released or has failed. `why` is the reason to
	 * send to remote hubs. If the release itself fails, this callback is
	 * called a second time.
	 *
	 * A release still writes a final snapshot, so stored(), save(),
	 * topic_removed() and retention_floor() may be called afterwards. Those
	 * callbacks must then not use the `claim` and `log` pointers from
	 * struct shard_parts.
	 */
	void (*ended)(void *arg, const char *why);
};

/* Return the state that the observer's create() returned. */
void *shard_observer_state(const struct shard *s);
/* Return true if the shard serves requests: its log has been replayed, and it
 * has neither failed nor begun to be released. */
bool shard_is_serving(const struct shard *s);
/* Return the current time by the clock that timestamps messages, in ms since
 * the Unix epoch. */
int64_t shard_clock_ms(const struct shard *s);
/* Return the time that this clock showed when it started or last jumped. */
int64_t shard_clock_set_ms(const struct shard *s);
/* Return true if the machine was suspended so recently that clients and remote
 * regions may still be reconnecting. */
bool shard_is_waking(const struct shard *s);
/* Return the age of a date that any owner of the shard gave; see age_clock.h. */
struct bk_age shard_age(const struct shard *s, int64_t date_ms);
/* Append a record to the log and return its sequence number (ticket). */
uint64_t shard_put(struct shard *s, const struct record *r);
/* Return a topic's number and mark the topic as used. Create it if needed. Return
 * TOPIC_NONE if the shard has reached a limit. */
uint32_t shard_topic(struct shard *s, struct bk_bytes name);
/* Append a message to the log, with its topic's next message id. The caller sets the topic,
 * producer, number and time (see shard_clock_ms()) in `r`, and the content in `m`. This
 * function stores the new message id in r->id and m->id. */
void shard_put_message(struct shard *s, struct record *r,
    struct bk_hub_message *m);
/* Stop serving the shard because of an error. Clients and the caller of
 * shard_open() are notified later, from the event loop. */
void shard_fail(struct shard *s, enum bk_status why);
/* Return true if a topic has a subscriber in this region. The subscriptions of
 * remote Apache Hedwig hubs do not count. */
bool shard_has_local_subscribers(const struct shard *s, uint32_t topic);
/* Return true if any subscriber's pattern selects a topic, which need not exist
 * yet. shard_each_pattern() passes every subscriber's patterns to fn. */
bool shard_patterns_match(const struct shard *s, struct bk_bytes topic);
void shard_each_pattern(const struct shard *s,
    void (*fn)(void *arg, const struct pattern *p), void *arg);
/* Send a warning text to every connected subscriber, and warn the others when they
 * connect. The protocol of Apache's clients has no such message. */
void shard_report_remote_loss(struct shard *s, const char *text);

#endif
