/*
 * jobs.h - the state of a subscription's individual messages.
 *
 * A job is a message that a subscription has not finished. A subscription whose
 * consumers report on individual messages has a job list. Between the consume
 * position and the list's `frontier`, exactly the messages in the list are
 * unfinished. After the frontier, all messages are unfinished, and the list has
 * only those that were tried. A list therefore grows with the number of
 * unfinished messages, however far apart they are. As an exception, the ids in
 * `skipped` are finished wherever they are.
 *
 * This module only stores data; shard/state/job_log.c logs it. A pointer to a job is
 * valid until the next call of jobs_get() or jobs_prune().
 */
#ifndef HUB_JOBS_H
#define HUB_JOBS_H

#include "base/hash_table.h"
#include "base/id_set.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <bsd/sys/queue.h>

/* How long a job stays reserved for a worker that lost its connection through no
 * fault of its own, for example because the shard moved. */
#define JOB_RESERVE_MS 10000

enum job_state {
	JOB_OPEN,   /* to be delivered, but not before `due_ms` */
	JOB_SENT,   /* fills the window of the subscription's only consumer */
	JOB_LOADED, /* in memory, until a worker can take it */
	/* Assigned to the worker `holder`. If `load` is NULL, that worker is
	 * not connected, and the job is reserved for it until `due_ms`. */
	JOB_HELD,
	JOB_DONE, /* finished, but not yet removed from the array */
};

/* The number and total size of the jobs that one worker holds. */
struct job_load {
	uint32_t count;
	size_t bytes;
};

struct job {
	uint64_t id;
	int64_t due_ms;
	/* When the only consumer, which has kept the job, tries it again; or 0. */
	int64_t retry_ms;
	/* When the first try that counts began, or 0. Like the date of a message, it does
	 * not follow the jumps of the clock; see shard_convert_date(). */
	int64_t first_try_ms;
	struct job_load *load;
	uint32_t size;   /* bytes that the job adds to `load` */
	uint32_t holder; /* client id of the latest consumer */
	uint32_t since;  /* Unix time of the first delivery, in seconds */
	uint32_t tries;  /* tries that have failed */
	/* The retry delay if the running try fails. In a decoded record, it is the wait
	 * that was left when the record was written. */
	uint32_t delay_ms;
	/* Deliveries to workers, except those that were returned untouched. */
	uint32_t deliveries;
	/* The job_bit() of each worker in which a try has failed or was put off. */
	uint32_t failed_in;
	uint8_t state;  /* enum job_state; change it with job_set_state() */
	uint8_t status; /* the last exit status, or 0; it is not logged */
	/* An operator has made the job due since its last try. */
	bool expedited : 1;
	/* The job itself chose the delay after its latest try. */
	bool postponed : 1;
	/* The try that is running, or else the one that has failed, is the last. */
	bool last_try : 1;
	/* If the holder dies, `delay_ms` holds for a sole consumer too. */
	bool delay_lasts : 1;
	/* The job or the user chose `due_ms`, which therefore also holds in JOB_SENT and
	 * for the next sole consumer. */
	bool chose_delay : 1;
	/* Despite that delay, the job fills the window of a consumer that reconnects. */
	bool keeps_place : 1;
	/* The holder has begun a try, and is processing nothing else. */
	bool started : 1, alone : 1;
	/* Since the last try that had a result, a consumer has died while the job
	 * was running. The job is also a suspect if that has happened twice, or
	 * while it ran alone. */
	bool orphaned : 1, suspect : 1;
	/* The log has a state of this job, and that state is outdated. */
	bool logged : 1, dirty : 1;
};

/* Return the time before which the job is not to be tried, or 0. */
static inline int64_t
job_delay_end(const struct job *j)
{
	return (j->state == JOB_OPEN || j->chose_delay ? j->due_ms : 0);
}

struct job_list {
	LIST_ENTRY(job_list) next;
	struct job_table *table;
	uint32_t topic, subscriber;
	uint64_t frontier;
	/* The ids that jobs_skip() has finished, and those of them that the log lacks. */
	struct bk_id_set skipped, newly_skipped;
	bool is_rewound; /* the log lacks a jobs_rewind() */
	/* Sorted by id. The jobs before `first` are all JOB_DONE. */
	struct job *items;
	size_t first, n, size;
	size_t ndone;   /* finished jobs since the array was last compacted */
	uint32_t nsent; /* jobs in the state JOB_SENT */
	/* For jobs_oldest_end(): `nmarked` unfinished jobs have ids up to `mark`. */
	uint64_t mark;
	size_t nmarked;
	/* A crash may bring back finished jobs. These count the jobs whose outcomes are not
	 * logged yet, and those that are durable once the ticket `ends_ticket` is stored. */
	uint64_t unlogged_ends, logged_ends, ends_ticket;
	bool dirty;          /* changed since it was last logged */
	struct queue *queue; /* see sharing/sharing_impl.h; may be NULL */
};

/* The job lists of one shard. A zeroed table is empty. */
struct job_table {
	LIST_HEAD(, job_list) lists;
	struct bk_hash_table index;
	/* Called when a list becomes dirty. May be NULL. */
	void (*changed)(void *arg, uint32_t topic, uint32_t subscriber);
	void *arg;
};

void job_table_fini(struct job_table *t);
/* Return a subscription's list, or NULL if it has none. */
struct job_list *jobs_of(const struct job_table *t, uint32_t topic,
    uint32_t subscriber);
/* Like jobs_of(), but create a missing list. */
struct job_list *jobs_open(struct job_table *t, uint32_t topic,
    uint32_t subscriber);
/* Free a list, which may be NULL and must have no queue. */
void jobs_free(struct job_list *l);

/* Return the first unfinished job whose id is at least `id`, or NULL. */
struct job *jobs_from(const struct job_list *l, uint64_t id);
/* Return the unfinished job after `j`, or NULL. */
struct job *jobs_after(const struct job_list *l, struct job *j);
#define JOBS_FOREACH(j, l) \
	for ((j) = jobs_from(l, 0); (j) != NULL; (j) = jobs_after(l, j))
/* Return the unfinished job with this id, or NULL. `l` may be NULL. */
struct job *jobs_find(const struct job_list *l, uint64_t id);
/* Like jobs_find(), but add a missing job. */
struct job *jobs_get(struct job_list *l, uint64_t id);
/* Return an id up to which the list has exactly `n` unfinished jobs, or UINT64_MAX if it
 * has fewer. The search continues from the previous result, so its time does not grow with `n`. */
uint64_t jobs_oldest_end(struct job_list *l, size_t n);

/* Return the id of the first unfinished message from `id` onwards. `l` may be
 * NULL. */
uint64_t jobs_next_unfinished(const struct job_list *l, uint64_t id);
/* Finish the jobs with ids from `first` to `last`. */
void jobs_finish(struct job_list *l, uint64_t first, uint64_t last);
/* Finish messages even if they are not in the list. */
void jobs_skip(struct job_list *l, struct bk_id_range ids);
/* For a backward seek: make all messages after `frontier` unfinished. */
void jobs_rewind(struct job_list *l, uint64_t frontier);
/* Return true if a list has neither unfinished jobs nor skipped ids. */
bool jobs_is_empty(const struct job_list *l);
/* Finish the jobs up to the consume position, and free unused memory. */
void jobs_prune(struct job_list *l, uint64_t consumed);
/* Take the jobs away from their consumers, or only from the client `holder` if
 * that is not 0. Their running tries do not count as failed. */
void jobs_revoke(struct job_list *l, uint32_t holder);
/* Make the jobs that wait for a retry due at once. */
void jobs_end_delays(struct job_list *l);
/* End the wait of one job for an operator. Return false if it was not waiting. */
bool job_expedite(struct job_list *l, struct job *j, int64_t now_ms);
/* Note that a list must be logged. `j` is the changed job, or NULL. */
void jobs_touch(struct job_list *l, struct job *j);

/* Return the value of `alone` for the shard's next owner. That hub will not see how a
 * connected consumer ends, and cannot tell a death from a planned stop. It counts such
 * an end as a try only the second time, because the job may be what stops the hubs. */
bool job_stays_alone(const struct job *j);
/* Apply job_stays_alone() to all jobs, before the hub disconnects their consumers. */
void job_table_hand_over(struct job_table *t);

void job_set_state(struct job_list *l, struct job *j, enum job_state state);
/* Give a job to the client `holder`. If another client began a try and never
 * reported its result, that client has died; see `orphaned`. */
void job_assign(struct job_list *l, struct job *j, enum job_state state,
    uint32_t holder, int64_t now_ms);
/* Apply a report of the client `from`. Only an acknowledgement is accepted from a
 * client that does not have the job. Return the job, or NULL if the report was
 * ignored. */
struct job *jobs_apply(struct job_list *l, uint32_t from,
    const struct bk_hub_outcome *o, int64_t now_ms);

static inline uint32_t
job_bit(uint32_t client_id)
{
	return (UINT32_C(1) << client_id % 32);
}

#endif
