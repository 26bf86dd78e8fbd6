/*
 * shard_impl.h - what the files of a shard share. Each has one concern:
 *   shard.c      its life: opened, serving, released or lost
 *   replay.c     records of the log into its state
 *   salvage.c    repairs that state when entries are lost
 *   publish.c    messages
 *   subscribe.c  SUBSCRIBE, UNSUBSCRIBE, CLOSESUBSCRIPTION
 *   prefs.c      preferences of subscriptions
 *   positions.c  what subscribers consumed, and when it is logged
 *   query.c        questions of our own clients
 *   responses.c    answers that wait for the log
 *   deferred.c       requests that wait for something else
 *   health.c       whether bookies take what is to be stored
 *   checkpoint.c snapshots, idle topics
 *   watermark.c     what may be reclaimed
 *   repl_retention.c       what is kept for other regions
 *   repl_source.c       what they read; repl_source_request.c what they ask for
 *   repl_sink.c     what we read of them
 */
#ifndef HUB_SHARD_IMPL_H
#define HUB_SHARD_IMPL_H

#include "client/hub/hub_table.h"
#include "hub-relay/delivery/deliver.h"
#include "hub-relay/index/reclaim.h"
#include "hub-relay/shard/observer.h"
#include "hub-relay/subscriptions/producers.h"
#include "hub-relay/subscriptions/retention.h"
#include "hub-relay/subscriptions/snapshot.h"

/* The minimum number of log bytes between two snapshots, except at a handover. */
#define SNAPSHOT_DISTANCE (1 << 20)

enum shard_state {
	SHARD_OPENING,
	SHARD_SERVING,
	SHARD_RELEASING,
	SHARD_OVER,
};

/* Answers in the order of their tickets. */
struct response;
struct response_queue {
	struct response *ring;
	size_t first, n, size; /* size is a power of 2 */
	struct bk_buf frames;  /* those encoded already, in order */
	uint64_t generations;  /* given to attaches */
	bool was_full;
};

/* A subscription whose position moved; one whose position is on its way into
 * the log. */
struct sub_key {
	uint32_t topic, subscriber;
};
struct pending_position {
	uint64_t ticket;
	struct sub_key of;
};
struct positions {
	struct sub_key *moved;
	size_t nmoved, moved_size;
	struct pending_position *ring;
	size_t first, n, size;
	int64_t since; /* the oldest in the ring was put */
};

struct deferred;
LIST_HEAD(deferred_list, deferred);

struct checkpoint {
	uint64_t logged; /* bytes of entries since the last snapshot */
	uint64_t size;   /* of the last */
	uint64_t last;   /* ticket of the last piece of one on its way; 0 */
	struct bk_shard_place place;   /* where replay has to begin for it */
	struct bk_shard_place end;     /* last entry of the newest one */
	bool committing;               /* the shard's node is being changed */
	uint64_t index;                /* ticket of a REC_INDEX on its way; 0 */
	void (*done)(struct shard *s); /* of checkpoint_last() */
};

/* Messages that were on their way when the snapshot was written: they are
 * before it in the log, but not in its index. */
struct early_message {
	uint32_t topic;
	uint64_t id;
	struct bk_shard_place place;
	size_t bytes;
};
struct replay {
	struct snapshot_loader *loader; /* until the last piece was read */
	struct early_message *early;
	size_t n_early, size;
	struct bk_shard_place lost; /* the last lost entry; ledger 0: none */
	uint64_t offset; /* at least the bytes passed, including lost ones */
	struct topic_history
	    *history; /* by topic number, once there is a gap */
	size_t nhistory;
	enum bk_status status;
};

/* Where a replay starts, and the entry with the first piece of its snapshot.
 * Ledger 0 means the beginning of the log and no snapshot. */
struct replay_start {
	struct bk_shard_place from, snapshot;
};
/* The search for the newest snapshot that has lost no piece. */
struct snapshot_search {
	bool started;
	struct bk_shard_place indexed; /* earlier messages are in an index */
	struct replay_start candidate;
};

/* For a pass of reclaim: by topic number, the first message that somebody may
 * want by stored positions. */
struct watermarks {
	struct reclaim *reclaim;
	uint64_t *first;
	uint32_t n;
	bool waits;      /* a pass, until ticket is stored */
	uint64_t ticket; /* 0: nothing was put since the shard is ours */
	bool running;
	unsigned ticks; /* since the last one */
	bool due;
};

struct shard {
	struct hub *hub;
	struct claim *claim;
	struct topics *topics;
	struct producers *producers;
	struct retention *retention;
	struct log *log;
	struct index *index;
	struct deliver *deliver;
	struct shard_events events;
	void *arg;
	enum shard_state state;
	bool opened;
	bool is_read_only;  /* shard.h; looked at once a second */
	unsigned stalled;   /* shard.h */
	uint64_t stored;    /* at the last tick */
	enum bk_status why; /* it is over */
	struct bk_timer *ending;
	int64_t served_since; /* monotonic ns */
	int64_t epoch_ms;     /* wall clock at 0 of the env's clock */
	int64_t ahead_ms;     /* how far that is ahead of the local clock */

	struct response_queue responses;
	struct positions positions;
	struct deferred_list deferred;
	size_t ndeferred;
	struct bk_hub_table reservations; /* expiry times, by subscription */
	int64_t reserved_until;           /* the latest of those times */
	struct bk_timer *retry_timer;
	struct checkpoint checkpoint;
	struct replay replay;
	struct replay_start start;
	struct snapshot_search search;
	int64_t loss_ms; /* for the node, with the next snapshot */
	char error[128]; /* see shard_error() */
	struct watermarks watermarks;
	struct shard_marks marks;
	const struct shard_observer *observer;
	void *observer_arg;
	struct bk_buf scratch, scratch2; /* for one call */

	bk_done_cb *released; /* of shard_release() */
	void *released_arg;
	size_t subscriptions;
};

struct deferral;

/* What clients are told who ask for something to be stored when nothing can be. */
#define NOT_WRITABLE \
	"too few writable bookies; check whether their disks are full"

/* shard.c */

/* A request, maybe one that was held. */
void shard_serve(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
/* What clients are told of that. */
const char *shard_end_text(const struct shard *s);
/* Whoever waits since shard_full() may go on. */
void shard_drained(struct shard *s);

/* The number of a topic, made if there is none; TOPIC_NONE: out of memory. */
uint32_t shard_topic(struct shard *s, struct bk_bytes name);
/* Remove a topic and all state that refers to its number. */
void shard_forget_topic(struct shard *s, uint32_t topic);

/* replay.c */

/* Before the first entry; -1 when out of memory. */
int replay_begin(struct shard *s);
void replay_entry(void *arg, const struct log_entry *entry);
/* After the last: whether all of it made sense. LOG_LOST means that entries
 * were lost before the snapshot was complete. */
enum bk_status replay_end(struct shard *s);
void replay_fini(struct shard *s);

/* salvage.c */

/* Replay callback that leaves the newest complete snapshot in s->start. */
void salvage_search(void *arg, const struct log_entry *entry);
/* Account for a run of lost entries. Returns BK_OK or ENOMEM. */
enum bk_status salvage_gap(struct shard *s, const struct log_entry *gap);
/* After a gap, recreate what a record depends on. Returns BK_OK, ENOMEM, or
 * ENOENTRY if the record must be ignored. */
enum bk_status salvage_record(struct shard *s, const struct record *r);
/* Warn a client whose SUBSCRIBE names a subscription that may have been lost. */
void salvage_warn(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* publish.c */
void publish(struct shard *s, struct client *c, const struct bk_hub_request *r);

/* responses.c: each waits until all that is in the log now is stored. */
void respond_published(struct shard *s, struct client *c, uint64_t txn_id,
    uint64_t id);
void respond_code(struct shard *s, struct client *c, uint64_t txn_id,
    enum bk_hub_code code, const char *text);
void respond_when_stored(struct shard *s, struct client *c,
    const struct bk_hub_response *r);
/* Begin to deliver, behind the answers before. */
void start_when_stored(struct shard *s, uint32_t attach, uint64_t generation);
/* More wait than should. */
bool responses_full(const struct shard *s);
/* Let go what rests on records up to ticket. */
void responses_stored(struct shard *s, uint64_t ticket);
/* None of it is known to be stored. */
void responses_fail(struct shard *s);
void responses_fini(struct shard *s);

/* subscribe.c. again: what a request found that was held; NULL at first. */
struct deferral {
	int64_t since; /* it came */
	uint64_t txn_id;
	bool has_first;
	uint64_t first; /* the oldest message that is kept */
};
void subscribe(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
void unsubscribe(struct shard *s, struct client *c,
    const struct bk_hub_request *r);
void close_subscription(struct shard *s, struct client *c,
    const struct bk_hub_request *r);

/* prefs.c */

/* What is given now over what was there, encoded in s->scratch; false when out
 * of memory. */
bool prefs_merge(struct shard *s, struct bk_bytes old,
    const struct bk_hub_prefs *given, struct bk_hub_prefs *merged);

/* positions.c */
void consume(struct shard *s, const struct bk_hub_request *r);
/* Move a subscription to a position, also back, at once into the log. */
void position_set(struct shard *s, uint32_t topic, struct sub *sub,
    uint64_t id);
void position_moved(void *arg, uint32_t topic, uint32_t subscriber);
/* Log all that moved. */
void positions_flush(struct shard *s);
void position_flush(struct shard *s, uint32_t topic, uint32_t subscriber);
void positions_stored(struct shard *s, uint64_t ticket);
void positions_tick(struct shard *s);
void positions_fini(struct shard *s);

/* query.c */
void serve_query(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);

/* deferred.c */

/* Try the request again when a connection has gone, or after a while. */
void defer_busy(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
/* Reserve a contested subscription for its consumer, in case that disconnects. */
void reserve_subscription(struct shard *s, uint32_t topic, uint32_t subscriber);
bool is_reserved(const struct shard *s, uint32_t topic, uint32_t subscriber);
/* Defer a request for a reserved subscription, or make the client repeat it. */
void defer_reserved(struct shard *s, struct client *c,
    const struct bk_hub_request *r, const struct deferral *deferral);
/* Try it again when the oldest message of its topic is known. */
void defer_for_first_id(struct shard *s, struct client *c,
    const struct bk_hub_request *r, uint32_t topic);
void deferred_wake(void *arg);
void deferred_retry(void *arg);
/* Answer all DOWN. */
void deferred_fail(struct shard *s);
void deferred_fini(struct shard *s);

/* health.c */

/* Whether something put into the log is not stored yet. */
bool has_unstored_records(const struct shard *s);
/* Find out whether it is stuck. */
void health_update(struct shard *s);
/* The same once a second; false: the shard is over, to be taken anew. */
bool health_tick(struct shard *s);

/* checkpoint.c */
void checkpoint_stored(struct shard *s, uint64_t ticket,
    const struct log_entry *entry);
void checkpoint_tick(struct shard *s);
/* Write a last one if there is anything new; done() once it counts. */
void checkpoint_last(struct shard *s, void (*done)(struct shard *s));

/* watermark.c */
uint64_t watermark_of(void *arg, uint32_t topic);
void watermark_tick(struct shard *s);
void watermark_stored(struct shard *s, uint64_t ticket);
void watermark_fini(struct shard *s);
/* Return the oldest id that the topic's subscriptions and retention marks refer to,
 * or limit if that is lower. Such an id cannot belong to an earlier topic. */
uint64_t watermark_oldest_id(const struct shard *s, uint32_t topic,
    uint64_t limit);

#endif
