/*
 * job.h - the state machine that takes each job of a consumer from its arrival to its
 * acknowledgement. hub-sub and libbk both use it. job.c has the table of states.
 *
 * The consumer allocates the jobs, and runs their tries. It reports each event with one of
 * the functions below, which may free the job, and then calls bk_jobs_run().
 */
#ifndef BK_JOB_H
#define BK_JOB_H

#include "client/worker/tries.h"

#include <bsd/sys/queue.h>

/* Among the jobs that are due, higher numbers of tries count as equal. */
#define BK_JOB_RANK_MAX 255

enum bk_job_state {
	BK_JOB_READY,
	BK_JOB_RUNNING,
	BK_JOB_PAUSED,
	BK_JOB_DUE,
	BK_JOB_LAST_TRY,
	BK_JOB_DEAD_LETTER,
	BK_JOB_STATES
};

/* Whether a consumer may still process a message that it has received. */
enum bk_assignment {
	BK_ASSIGNMENT_HELD,
	BK_ASSIGNMENT_UNKNOWN, /* The consumer must reconnect to find out. */
	BK_ASSIGNMENT_CONSUMED, /* The subscription has moved past the message. */
	BK_ASSIGNMENT_SKIPPED, /* An operator or another worker has finished it. */
	BK_ASSIGNMENT_LOST,    /* Another consumer may have the message now. */
	BK_ASSIGNMENT_HALTED, /* It is held, but an operator has paused the subscription. */
};

enum bk_job_notice {
	BK_JOB_WAITS,     /* It has begun to wait in this process. */
	BK_JOB_IS_EXEMPT, /* It is early, or an operator has skipped it. */
	BK_JOB_IS_LOST, /* It ends, because another consumer may have had it. */
	BK_JOB_ARRIVED_DEAD, /* It becomes a dead letter without a try. */
};

/* The first member of a consumer's own struct for a job. */
struct bk_job_base {
	struct bk_jobs *all;
	TAILQ_ENTRY(bk_job_base) next, in_rank;
	enum bk_job_state state;
	bool is_dead;     /* After its pause, the job becomes a dead letter. */
	bool is_circling; /* It lets others pass; see bk_dead_letter_rest(). */
	bool is_early;    /* It has been paused since it arrived. */
	bool is_halted;   /* It waits for bk_jobs_resume(). */
	struct bk_bytes topic;
	struct bk_hub_message message; /* A NUL follows the body. */
	struct bk_tries tries;
	struct bk_dead_move move;
	uint64_t serial; /* The order in which jobs entered their states. */
	struct bk_timer *timer; /* It is created on first use. */
	int64_t error_delay;    /* The last delay after a local error. */
};

struct bk_job_ops {
	/* Start a try. bk_job_end(), _fail(), _withdraw() or _postpone() ends it. */
	void (*start)(struct bk_job_base *j);
	enum bk_assignment (*check)(struct bk_job_base *j);
	/* Return true if a job goes back to the hub to wait for its retry. */
	bool (*waits_in_hub)(const struct bk_job_base *j);
	/* Pass an outcome to the hub. After the last one, end() frees the job. */
	void (*report)(const struct bk_job_base *j,
	    const struct bk_hub_outcome *o);
	void (*end)(struct bk_job_base *j, const struct bk_hub_outcome *o);
	/* Describe how a try of this process has failed. */
	void (*describe)(const struct bk_job_base *j, char *text, size_t size);
	/* A job's timer has expired, so the consumer must call bk_jobs_run(). */
	void (*wake)(void *owner, bool was_early);
	void (*out_of_memory)(void *owner);

	/* These two may be NULL. account() gets -1 before a job changes, and 1 afterwards. */
	void (*account)(const struct bk_job_base *j, int sign);
	void (*notify)(struct bk_job_base *j, enum bk_job_notice notice);
};

/* The jobs of one consumer. Zero the struct, set the first group, and call bk_jobs_init(). */
struct bk_jobs {
	const struct bk_job_ops *ops;
	void *owner;
	struct bk_loop *loop;
	struct bk_retry_rule rule;
	struct bk_dead_letters dead_letters; /* Leave its `ops` unset. */
	bool keeps_order; /* A topic's later messages wait for a failed one. */
	bool isolates;    /* Suspects run alone. */
	bool logs_only_rejections;
	const char *command; /* Warnings name it, unless it is NULL. */

	/* The consumer keeps this group current. */
	struct bk_retry_limits limits;
	uint32_t slots;   /* The most jobs that may run at once. */
	bool is_dropping; /* Jobs go back to the hub instead of waiting. */
	bool is_closing;  /* So does a dead letter that cannot be stored. */

	/* The consumer only reads the other members. */
	enum bk_status unstored; /* Why a dead letter went back, or BK_OK. */
	TAILQ_HEAD(, bk_job_base) queue[BK_JOB_STATES];
	uint32_t count[BK_JOB_STATES];
	int suspects; /* The jobs that run alone, or are about to. */
	int64_t suspect_wait;
	uint64_t serial;  /* The highest serial number of a job. */
	bool is_due_next; /* New jobs and retries take turns. */
	struct bk_log_ratelimit failures;
	/* The jobs in the state BK_JOB_DUE, by their tries. */
	TAILQ_HEAD(, bk_job_base) ranks[BK_JOB_RANK_MAX + 1];
};

void bk_jobs_init(struct bk_jobs *all);
/* Pass every job to release(), without reporting an outcome. */
void bk_jobs_fini(struct bk_jobs *all, void (*release)(struct bk_job_base *j));
/* Start the jobs that are due, as far as the limits allow. */
void bk_jobs_run(struct bk_jobs *all);
/* Report that the pause of a subscription has ended. */
void bk_jobs_resume(struct bk_jobs *all);
/* Return all jobs of one state to the hub. */
void bk_jobs_hand_back(struct bk_jobs *all, enum bk_job_state state);

/* Return the size of the buffer `content` that a job needs for its message. */
size_t bk_job_content_size(const struct bk_hub_message *m);
/* Add a zeroed job, and copy `m`, which is the decrypted message of the delivery. The
 * name `topic` must outlive the job. */
void bk_job_add(struct bk_jobs *all, struct bk_job_base *j,
    struct bk_bytes topic, const struct bk_hub_response *delivery,
    const struct bk_hub_message *m, uint8_t *content);
/* Decide what becomes of a job that was just added. `wait` is the rest of a delay that
 * began in an earlier process, or 0. */
void bk_job_arrived(struct bk_job_base *j, int64_t wait);
/* Report an outcome after which the consumer keeps the job; see bk_tries_outcome(). */
void bk_job_report(const struct bk_job_base *j, enum bk_hub_outcome_kind kind,
    int64_t delay);
/* Report a job's last outcome in this process. Unless the kind is BK_OUTCOME_DONE, the
 * message stays unacknowledged. */
void bk_job_end(struct bk_job_base *j, enum bk_hub_outcome_kind kind,
    int64_t delay);
/* Retry or give up a job whose try has failed with j->tries.status. */
void bk_job_fail(struct bk_job_base *j, int64_t now);
/* Undo the start of a try that nothing has seen, and put the job first in its queue. With
 * `as_new`, that is the queue of the jobs that have just arrived. */
void bk_job_withdraw(struct bk_job_base *j, bool as_new);
/* Withdraw a try that could not start, and repeat it after a growing delay. */
void bk_job_postpone(struct bk_job_base *j);
/* End the delay of a waiting job, and check whether it was skipped. This frees no job. */
void bk_job_wake(struct bk_job_base *j);

#endif
