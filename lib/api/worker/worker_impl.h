/*
 * worker_impl.h - the state of a worker handle.
 *
 * The state machine of lib/client/worker/job.h starts a try by offering the job, which then
 * passes through the lists `offered`, `running` and `answered`. The application's
 * threads only move jobs from `offered` to `answered` (worker_take.c). The connection's
 * thread does the rest, in rounds that each handle all changes since the previous one.
 *
 * Each file calls only those that are listed before it here, and worker.c calls them all.
 */
#ifndef BK_WORKER_IMPL_H
#define BK_WORKER_IMPL_H

#include "api/handle/consumer.h"
#include "base/hash_table.h"
#include "base/id_set.h"
#include "client/worker/holder.h"
#include "client/worker/job.h"

/* An untaken job normally goes back to the hub after this time. */
#define BK_UNTAKEN_MAX BK_SECOND

/* A topic of a worker. It outlives its subscription while it has jobs. */
struct bk_job_source {
	struct bk_worker *worker;
	struct bk_hub_sub *sub;   /* NULL once the subscription has ended. */
	unsigned references;      /* The holder counts them. */
	uint32_t rank;            /* See hedwig_priority.h. */
	struct bk_id_set skipped; /* The jobs that an operator has finished. */
	/* The jobs that have exceeded their time limit in this attachment. */
	struct bk_id_set overdue;
	/* The overdue jobs that this worker has acknowledged, and the jobs that another worker
	 * finished while this one held them. */
	struct bk_id_set finished;
	struct bk_id_set
	    given_up; /* Those in `finished` that became dead letters. */
	/* It identifies these three sets in the worker, or is 0. */
	uint64_t epoch;
	LIST_ENTRY(bk_job_source) link;
	char name[];
};

struct bk_api_job {
	/* The status of its try stays -1 if the job is handed back. */
	struct bk_job_base base;
	struct bk_job visible;
	/* One for the connection's thread, and one while the application has the job. */
	_Atomic unsigned references;
	TAILQ_ENTRY(bk_api_job) link;
	struct bk_job_source *source;
	struct bk_details *details;
	char *reason;      /* Why the try has failed, or NULL. */
	const char *stale; /* Why an answer would come too late, or NULL. */
	int64_t since;     /* When the job arrived, was offered or was taken. */
	/* That of its source when the try became overdue, or 0. */
	uint64_t epoch;
	size_t load,
	    encoded_size; /* It adds this size to the worker's loads[load]. */
	/* The job may have killed a worker, so the hub must learn of its try first. */
	bool is_risky;
	bool was_offered;
	bool is_announced; /* The hub has been told of the try. */
	uint8_t content[];
};

struct bk_job_list {
	TAILQ_HEAD(bk_job_queue, bk_api_job) jobs;
	uint32_t count;
};

/* The size of the jobs that a worker has from one hub. */
struct bk_worker_load {
	uintptr_t hub;
	size_t bytes;
};

struct bk_worker {
	struct bk_connection *c;
	struct bk_api_task round; /* The connection's lock protects it. */

	/* This lock protects the group. It is taken before the connection's. */
	pthread_mutex_t lock;
	struct bk_notifier notifier;
	struct bk_job_list offered, running, answered;
	struct bk_job_list
	    late; /* The overdue jobs for which bk_finish() waits. */
	struct bk_hash_table receipts; /* The jobs that the application has. */
	uint64_t last_receipt;
	pthread_cond_t round_ended;
	uint64_t rounds;
	int64_t untaken_max; /* How long a job stays on offer. */
	uint32_t batch;      /* How many jobs were last offered together. */
	bool
	    is_unsorted; /* The first job on offer may not be the most urgent. */
	bool is_requested; /* A round is posted or running. */
	bool is_ticking; /* A round will follow soon, even without a request. */
	/* No job may be taken until the retry rule has seen the latest failure. */
	bool has_failure;
	/* Jobs were left untaken, and no call has followed. */
	bool is_neglected;
	bool is_narrowed;  /* The capacity is below the window. */
	bool is_hungry;    /* Meanwhile, a call has left no job on offer. */
	bool is_awaited;   /* The latest call has found no job. */
	const char *limit; /* What keeps jobs from arriving, or NULL. */
	int end;           /* The final result, or BK_OK. */

	/* The other members belong to the connection's thread. */
	struct bk_api_settings settings;
	int64_t window, time_limit;
	char name[BK_TOPIC_MAX + 1], subscriber_name[BK_SUBSCRIBER_MAX + 1];
	char dead_letter_topic[BK_TOPIC_MAX + 1];
	const char *pattern; /* `name`, if that is a pattern. */
	struct bk_buf
	    order; /* The topics of the setting "priority", and `name`. */

	struct bk_hubs *hubs;
	struct bk_api_outage outage;
	struct bk_subscriber *subscriber;
	LIST_HEAD(, bk_job_source) sources, ended_sources;
	struct bk_holder *holder;
	struct bk_jobs jobs;
	uint64_t last_epoch;
	int64_t round_time; /* When the current round began. */
	struct bk_timer *timer;
	bool is_scheduled;  /* A round ends this loop iteration. */
	bool may_have_lost; /* Jobs may be detached, reassigned or skipped. */

	struct bk_worker_load *loads;
	size_t nloads, load_capacity;
	int64_t warn_at; /* The earliest time for a warning about `limit`. */

	/* The part of the window that is in use; see worker_round.c. */
	uint32_t capacity;
	bool has_untaken;
	int64_t neglected_since;
	/* The last receipt when the application last returned after neglecting its jobs. */
	uint64_t returned_with;

	struct bk_event progress; /* Opening and closing wait for it. */
	bool is_attached;
	/* The hubs have ended a subscription that still exists, so answers may be lost. */
	bool was_detached;
	/* The next round copies `error` to `end`. The text does not change afterwards. */
	int error;
	char why[BK_API_TEXT];
	size_t warnings;
};

/* The functions below are in worker_limit.c. The last two need the worker's lock. */

/* Count a job towards its hub's limit. Return 0, or -1 if out of memory. */
int bk_api_limit_add(struct bk_api_job *j,
    const struct bk_hub_message *delivered);
void bk_api_limit_remove(const struct bk_api_job *j);
/* Set w->limit. Return when the next call is needed, or BK_FOREVER. */
int64_t bk_api_limit_update(struct bk_worker *w, int64_t now);
/* Return why no job is on offer, although the hubs respond. */
const char *bk_api_limit_explain(const struct bk_worker *w);

/* The functions below are in worker_job.c. Any thread may call the first four. */

void bk_job_list_add(struct bk_job_list *list, struct bk_api_job *j);
/* Remove a job from its list, and return it. */
struct bk_api_job *bk_job_list_remove(struct bk_job_list *list,
    struct bk_api_job *j);
/* Move all jobs of `from` to the end of `to`. */
void bk_job_list_move(struct bk_job_list *to, struct bk_job_list *from);
/* Drop a reference. The last one frees the job. */
void bk_api_job_release(struct bk_job_base *job);
/* Run a round at the end of this loop iteration. */
void bk_api_worker_schedule(struct bk_worker *w);
/* Stop accepting jobs, and make `result` final unless there was an earlier error. */
void bk_api_worker_fail(struct bk_worker *w, int result, const char *why);
void bk_api_worker_out_of_memory(void *worker);
/* Accept a delivery; see bk_holder_ops.take. */
bool bk_api_job_arrived(void *source, const struct bk_hub_response *delivery);

/* The functions below are in worker_try.c. */

/* Return false if the job has been reassigned, skipped or finished by an earlier try. */
bool bk_api_job_is_ours(const struct bk_api_job *j);
/* Return true if the job may have gone to another worker, because its hub is lost. */
bool bk_api_job_is_detached(const struct bk_api_job *j);
/* Act on the status of a job that is in no list. */
void bk_api_job_conclude(struct bk_api_job *j, int64_t now);
extern const struct bk_job_ops bk_api_job_ops;

/* The functions below are in worker_late.c. */

/* Set j->stale for a try that is about to end at its time limit, and allow a late finish. */
void bk_api_late_expect(struct bk_api_job *j);
/* Acknowledge such a job, and clear j->stale, or else set that to the obstacle. */
void bk_api_late_finish(struct bk_worker *w, struct bk_api_job *j, int64_t now);
/* Note that another worker has finished the jobs of the list `ids`. */
void bk_api_late_finished_elsewhere(struct bk_job_source *s,
    struct bk_bytes ids);
/* Refuse the late finish of all jobs of a topic that are overdue now. */
void bk_api_late_forget(struct bk_job_source *s);

/* The functions below are in worker_round.c. */

void bk_api_worker_round(void *worker);
struct bk_holder_limits bk_api_worker_limits(void *worker);

/* Return true if a job has been on offer for long. The process may have been suspended
 * meanwhile, and have lost its hub. The caller holds the worker's lock. */
static inline bool
bk_api_worker_has_old_offer(const struct bk_worker *w, int64_t now)
{
	const struct bk_api_job *j = TAILQ_FIRST(&w->offered.jobs);

	return (j != NULL && now - j->since > BK_UNTAKEN_MAX);
}

/* Return true if bk_take() has something to do. The caller holds the worker's lock. */
static inline bool
bk_api_worker_is_ready(const struct bk_worker *w)
{
	return ((w->offered.count > 0 && !w->has_failure) ||
	    (w->is_neglected && !w->is_hungry) || w->end != BK_OK);
}

#endif
