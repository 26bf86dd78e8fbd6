/*
 * sharing_impl.h - the state of shared subscriptions.
 *
 * A file calls only the files above it:
 *   choice.c  decides which jobs a worker may have
 *   load.c    decides which jobs are in memory
 *   priority.c decides whether a worker waits for an urgent job
 *   assign.c  assigns jobs to workers
 *   queue.c   the queue of one subscription
 *   pool.c    workers, and the sets of workers that share subscriptions
 *   standby.c clients that wait for a subscription; see standby.h
 */
#ifndef HUB_SHARING_IMPL_H
#define HUB_SHARING_IMPL_H

#include "base/hash_table.h"
#include "hub-relay/index/lookup.h"
#include "hub-relay/sharing/sharing.h"
#include "wire/hedwig/hedwig_priority.h"

/* The state of a worker that has an order of topics. */
struct priority {
	struct bk_buf order;
	/* The names in `order`, indexed by rank. */
	struct bk_bytes topics[BK_HUB_ORDER_MAX];
	/* Maps the hash of a name to its rank. Assigning one job looks up every topic. */
	struct bk_hash_table ranks;
	struct bk_env *env;
	struct bk_timer *timer; /* calls worker_resume() */
	/* When the worker stops waiting for a job that is being loaded, or 0. */
	int64_t wait_end;
	/* The ranks for which such a wait has timed out. */
	bool is_stuck[BK_HUB_RANK_LAST + 1];
	/* The hub has told the worker that it has no job for it. */
	bool is_known_empty;
	/* A heartbeat has granted credit, and no job or report has followed it. */
	bool owes_answer;
};

/* A connection that consumes shared subscriptions. */
struct worker {
	struct client *client;
	uint32_t id;
	uint32_t credit; /* limit on load.count */
	uint64_t
	    serial; /* the order in which the workers first joined a pool */
	struct job_load load;
	struct bk_hub_choice choice;
	struct priority *priority; /* NULL if its topics take turns */
	uint32_t failures; /* tries that have failed since the last success */
	int64_t active_ms; /* when the worker last joined or took a job */
	struct pool **pools;
	size_t npools, size;
	size_t turn; /* index of the pool that is served next */
};

TAILQ_HEAD(queues, queue);

struct pool {
	/* The workers' connections, sorted by member_precedes(). This must be the first
	 * member. */
	struct client_group group;
	struct client *client; /* stands for `group` */
	size_t turn;           /* index of the member that is served next */
	struct queues all;
	/* The queues that have loaded jobs, in the order of their turns. */
	struct queues ready;
	size_t nready;
	struct client *members[];
};

/* The message of a loaded job. */
struct message {
	STAILQ_ENTRY(message) next;
	uint64_t id;
	size_t len;
	/* Memory was short, so `encoded` is empty. The message is read from the log
	 * again once its job has a worker. */
	bool is_stub;
	uint8_t encoded[];
};
STAILQ_HEAD(messages, message);

/* Return the bytes that a message adds to the hub's `loaded_bytes`. */
static inline size_t
message_memory(const struct message *m)
{
	return (sizeof(*m) + (m->is_stub ? 0 : m->len));
}

/* The read of a stub's message, whose job is already assigned. */
struct fetch {
	struct lookup lookup;
	struct worker *worker; /* NULL if the job was taken back */
};

/* A shared subscription that is not idle. It lasts as long as its
 * attachment. */
struct queue {
	TAILQ_ENTRY(queue) in_all, in_ready;
	struct pool *pool;
	struct attachment *attachment;
	struct attachment_source source;
	struct job_list *jobs;
	/* These two are copies of the subscription's preferences. */
	uint32_t per_topic;
	bool is_paused;
	uint32_t finisher; /* the id of the worker that last finished a job */
	/* The loaded jobs: those that came from the attachment, and those that
	 * were read again after they came back from a worker. */
	struct messages fresh, again;
	size_t fresh_bytes, again_bytes;
	bool is_ready;   /* the queue is in pool.ready */
	bool fresh_next; /* `fresh` and `again` take turns */
	/* A sweep goes through the job list and loads the jobs that are due.
	 * `cursor` is the id at which it continues, or 0 between two sweeps. */
	uint64_t cursor;
	int64_t due_ms; /* when the next sweep is needed */
	/* The sweep leaves the jobs with more tries than this to the next one. */
	uint32_t most_tries;
	/* The earliest time for the next queue_reload_for(). */
	int64_t reload_ms;
	/* Called when a read or the timer may have made a job available. */
	void (*offer)(struct queue *q);
	struct bk_timer *timer;
	struct lookup lookup;
	bool loading; /* `lookup` is running */
	/* To keep the jobs in order, the queue assigns none while this is not NULL. */
	struct fetch *fetch;
};

/* Return a lookup of a queue's messages, whose `arg` is the queue. */
static inline struct lookup
queue_lookup(struct queue *q, void (*done)(struct lookup *, enum bk_status))
{
	return ((struct lookup){.log = q->source.log,
	    .index = q->source.index,
	    .topic = q->jobs->topic,
	    .done = done,
	    .arg = q});
}

static inline struct worker *
worker_of(struct client *c)
{
	return (client_streams(c)->worker);
}

/* Workers take turns in the order of their ids. A worker that reconnects can briefly have
 * two connections with one id. Addresses are not compared, so that a simulation repeats. */
static inline bool
member_precedes(struct client *a, struct client *b)
{
	const struct worker *x = worker_of(a), *y = worker_of(b);

	return (x->id != y->id ? x->id < y->id : x->serial < y->serial);
}

static inline struct pool *
pool_of(const struct attachment *a)
{
	return ((struct pool *)client_group(attachment_client(a)));
}

/* Return an attachment's queue, or NULL. */
static inline struct queue *
attachment_queue(const struct attachment *a)
{
	const struct job_list *l = attachment_jobs(a);

	return (l != NULL ? l->queue : NULL);
}

/* Return true if a job has no consumer, and can be loaded once it is due. */
static inline bool
job_is_waiting(const struct job *j)
{
	return (
	    j->state == JOB_OPEN || (j->state == JOB_HELD && j->load == NULL));
}

/* choice.c */

/* Return how many jobs are finished, but would come back after a crash. */
uint64_t queue_unstored_ends(const struct queue *q);
/* Return the highest id that a queue may assign now, or 0. With a limit per topic, only
 * that many of the oldest jobs have a place. A finished job keeps its place until its end
 * is stored, so a crash never repeats it after its successor has started. */
uint64_t queue_last_place(const struct queue *q);
/* Return true if a worker has the capacity for another job. */
bool worker_can_accept(const struct worker *w);
/* Return true if a worker wants a job, and the job does not wait for another worker. */
bool worker_may_have(const struct worker *w, const struct queue *q,
    const struct job *j, int64_t now_ms);
/* Return the fewest tries among the due jobs that a worker may have, but that are not
 * loaded. Return UINT32_MAX if there is no such job. */
uint32_t queue_fewest_unloaded(const struct queue *q, const struct worker *w,
    int64_t now_ms);

/* load.c */

/* Return the limit on the bytes in each of a queue's two lists. */
size_t queue_loaded_limit(const struct queue *q);
/* Put a queue at the end of its pool's ready queues, or remove it from them. */
void queue_set_ready(struct queue *q, bool ready);
/* Remove a message from `list`, which is q->fresh or q->again, and free it. */
void queue_unload(struct queue *q, struct messages *list, struct message *m);
/* Make sure that a sweep begins at the time `due_ms`, or soon after. */
void queue_expect(struct queue *q, int64_t due_ms);
/* Unload retries with more than `tries` tries, until at most `bytes` are left. */
void queue_evict(struct queue *q, int64_t tries, size_t bytes);
/* Copy a waiting job's message into `list`. */
void queue_load(struct queue *q, struct messages *list, struct job *j,
    struct bk_bytes body);
/* The due jobs may not all fit in memory. If that keeps a job with fewer than `tries`
 * tries from a worker, start to load that job in place of others. */
void queue_reload_for(struct queue *q, const struct worker *w, uint32_t tries,
    int64_t now_ms);
/* The callback of q->lookup. */
void queue_on_lookup(struct lookup *l, enum bk_status status);
/* End a queue's turn. Reading resumes only once a list is half empty, because
 * each read from the log may need an index lookup. */
void queue_refill(struct queue *q);

/* priority.c */

/* Copy a valid order of topics. The timer calls resume(arg). */
struct priority *priority_new(struct bk_env *env, struct bk_bytes order,
    void (*resume)(void *arg), void *arg);
void priority_free(struct priority *p);
uint32_t priority_rank(const struct priority *p, const struct attachment *a);
/* Resume the worker in the next loop iteration. */
void priority_wake(struct priority *p);
/* Return true if a worker should wait for a job that an attachment of this rank is
 * loading. */
bool priority_awaits(struct worker *w, const struct attachment *a,
    uint32_t rank);
/* Record that the worker waits for a job of this rank, and resume it soon. */
void priority_wait(struct priority *p, uint32_t rank);
/* Record that the worker has got a job of an attachment. */
void priority_note_job(struct priority *p, const struct attachment *a);
/* Tell a worker that no job is more urgent than `rank`; see bk_hub_response.next_rank. */
void priority_report(struct worker *w, uint32_t rank);

/* assign.c */

/* Record that a worker has a job. */
void queue_hold(struct queue *q, struct job *j, struct worker *w,
    int64_t now_ms);
/* Assign a queue's loaded jobs to its workers in turn. */
void queue_offer(struct queue *q);
/* Assign a job that has just come from the attachment, or else load it. */
void queue_offer_fresh(struct queue *q, struct job *j, struct bk_bytes body);
/* Take back the job that a queue is fetching for `w`, or for any worker if `w` is NULL. */
void queue_revoke_fetch(struct queue *q, const struct worker *w);
/* End a queue's fetch, if it has one, without changing the job. */
void queue_free_fetch(struct queue *q);

/* queue.c */

extern const struct job_queue_ops queue_ops;

/* Return the queue of an attachment with the job list `l`, and create it if needed. */
struct queue *queue_open(struct attachment *a, struct job_list *l);
void queue_move(struct queue *q, struct pool *to);
/* Why jobs are taken from a worker. */
enum departure {
	DEPARTURE_ORDERLY, /* the worker has closed its subscription, or is frozen */
	/* The connection has ended. The worker has died, or will reconnect. */
	DEPARTURE_ABRUPT,
	DEPARTURE_FORCED, /* the hub has disconnected a healthy worker */
};
/* Take the jobs of a worker back, or of all workers if `w` is NULL. */
void queue_release(struct queue *q, struct worker *w, enum departure how);
/* Give a worker those jobs of the list `held` that no other worker has, and
 * append their ids to `kept`. Release the other jobs that are reserved for it. */
void queue_reclaim(struct queue *q, struct worker *w, struct bk_bytes held,
    struct bk_buf *kept);

#endif
