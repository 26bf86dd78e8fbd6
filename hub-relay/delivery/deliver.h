/*
 * deliver.h - hands messages to connected subscribers: in order, at most a
 * window ahead of what they consumed, and none holds up another. Who keeps up
 * gets each message as it is stored; who is behind is served from the log.
 */
#ifndef HUB_DELIVER_H
#define HUB_DELIVER_H

#include "hub-relay/conn/client.h"
#include "hub-relay/index/index.h"

/* What a hub's death may bring again to a subscriber is bounded: delivery to it
 * pauses when the position of so many messages that it consumed is not stored,
 * or is not for so long. */
#define UNSTORED_MAX 10000
#define UNSTORED_AGE (2 * BK_SECOND)

struct deliver;     /* of one shard */
struct sub_session; /* one connected subscriber of one topic */

struct deliver_events {
	/* The time that messages carry when they are published, in ms. */
	int64_t (*clock)(void *arg);
	/* What was filtered out moved the subscription's position; once until
	 * deliver_position() is asked for. */
	void (*moved)(void *arg, uint32_t topic, uint32_t subscriber);
	/* A connection has gone, and with it a subscriber. */
	void (*gone)(void *arg);
};

/* events are copied. NULL when out of memory. */
struct deliver *deliver_new(struct hub *hub, struct topics *topics,
    struct log *log, struct index *ix, const struct deliver_events *events,
    void *arg);
/* Everybody is detached; connections stay. NULL is fine. */
void deliver_free(struct deliver *d);

struct session_params {
	struct client *client;
	uint32_t client_id; /* constant across reconnects; 0: unknown */
	uint32_t topic;
	uint32_t subscriber; /* intern.h; one use more while it is attached */
	uint64_t consumed;   /* delivery begins behind it */
	uint32_t window;     /* messages not yet consumed; 0: no limit */
	uint8_t tries;       /* how often the first one was delivered before */
	bool is_native;      /* BK_SUB_OURS */
	bool is_transient;   /* without a subscription */
	bool filtered;
	bool is_remote; /* for another region: only what was published here */
	struct bk_bytes options; /* of the filter, an encoded Map; copied */
	uint64_t generation;     /* what deliver_start() has to show */
};
/* The subscriber that is connected, or NULL. */
struct sub_session *deliver_find(const struct deliver *d, uint32_t topic,
    uint32_t subscriber);
struct client *session_client(const struct sub_session *a);
uint32_t session_client_id(const struct sub_session *a);
bool session_is_native(const struct sub_session *a);
bool session_is_transient(const struct sub_session *a);
/* Attach, when nobody is; NULL when out of memory. */
struct sub_session *deliver_attach(struct deliver *d,
    const struct session_params *p);
uint32_t session_number(const struct sub_session *a);
/* The answer to the one of that number is out: begin to deliver. Nothing happens
 * if it has gone, and another has the number. Nothing is sent inside the call. */
void deliver_start(struct deliver *d, uint32_t number, uint64_t generation);
/* Stop delivery but keep the subscription. The client resumes by attaching again. */
void deliver_pause(struct sub_session *a);
void deliver_detach(struct sub_session *a);
/* Detach, since another connection took it; this one is remembered as long as
 * it lives, and deliver_evicted() is true once if it comes again. */
void deliver_evict(struct sub_session *a);
bool deliver_evicted(struct deliver *d, uint32_t topic, uint32_t subscriber,
    const struct client *c);

/* It consumed all up to id: the window opens. Returns the position that is to
 * be stored, which may be further on: what was filtered out behind it counts as
 * consumed. */
uint64_t deliver_consumed(struct sub_session *a, uint64_t id);
uint64_t deliver_position(struct sub_session *a);
/* How many messages it consumed since its position was logged. */
uint32_t deliver_unlogged(const struct sub_session *a);
/* Its position was put into the log; what was put is stored. */
void deliver_logged(struct sub_session *a);
void deliver_saved(struct sub_session *a);
/* Positions wait too long to be stored: who has some that do waits too. */
void deliver_throttle(struct deliver *d, bool throttled);

/* Positions cannot be stored for now: nobody waits for that. */
void deliver_waive_limit(struct deliver *d, bool limit_waived);

/* Messages are stored, and in the index: they go to whoever keeps up. m are n
 * REC_MSG in the order of the log. */
#define DELIVER_MAX 8
void deliver_messages(struct deliver *d, const struct record *m, size_t n);
/* The connection takes more, or is gone. */
void deliver_client_drained(struct client *c);
void deliver_client_gone(struct client *c);
/* End the connections of all subscribers: the shard goes elsewhere. */
void deliver_end_all(struct deliver *d, const char *why);
/* Whether a connection of Apache's client serves one of them and another
 * subscription, of whatever shard. */
bool deliver_shares_conn(const struct deliver *d);
/* Send a warning to every connected subscriber that understands notices. */
void deliver_notice_all(struct deliver *d, const char *text);
/* Once a second: try again what failed. */
void deliver_tick(struct deliver *d);
size_t deliver_count(const struct deliver *d);
/* Of them, those that have messages to come from the log. */
size_t deliver_behind(const struct deliver *d);
/* Bytes in use, for figures. */
size_t deliver_bytes(const struct deliver *d);

#endif
