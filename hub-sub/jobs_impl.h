/*
 * jobs_impl.h - the state that jobs.c and the job*.c files share. Each file calls only
 * those that are listed before it here, and jobs.c calls them all.
 *
 * Each message becomes a job. The job is READY until it may start, and then
 * RUNNING: its command runs, or the reader of --ack=fd:N has it. After a success,
 * the message is acknowledged. With --dead-letter, the job becomes DEAD_LETTER if
 * it is rejected or has failed --max-tries times, and is acknowledged once the
 * dead-letter topic has stored it. After any other failure, a worker hands the
 * job back to the hub. A subscription's only consumer keeps it PAUSED instead. The
 * job is DUE after its delay, and HELD_BACK while a slowdown does not allow its retry.
 */
#ifndef SUB_JOBS_IMPL_H
#define SUB_JOBS_IMPL_H

#include "env/log_ratelimit.h"
#include "hub-sub/assignment.h"
#include "hub-sub/command.h"
#include "hub-sub/dead_letter.h"
#include "hub-sub/run.h"
#include "wire/hedwig/hedwig_consumer.h"

enum job_state { READY, RUNNING, PAUSED, DUE, HELD_BACK, DEAD_LETTER, NSTATES };

struct job {
	struct command command; /* must be the first member */
	struct exec *e;
	TAILQ_ENTRY(job) next;
	enum job_state state;
	struct topic *topic;
	struct bk_hub_message message; /* points into `content` */
	uint32_t tries;                /* tries that have failed */
	uint32_t delivery;             /* the number that the next try shows */
	uint32_t attachment;           /* see assignment_check() */
	uint64_t serial;               /* see struct slowdown_try */
	/* The exit status of the last try, or -1 if none ended in this process. */
	int status;
	struct bk_timer *timer; /* created on first use */
	int64_t error_delay;    /* the next delay after an error of hub-sub */
	int64_t offset;         /* where the last try begins in the output */
	bool suspect;           /* the job may have killed a consumer */
	/* true if the next retry publishes the message to the dead-letter topic
	 * instead of trying it */
	bool dead;
	size_t size; /* bytes allocated for this job */
	uint8_t content[];
};
TAILQ_HEAD(jobs, job);

struct exec {
	struct destination base; /* must be the first member */
	struct jobs jobs[NSTATES];
	size_t bytes[NSTATES]; /* total size of the jobs in each state */
	int64_t nrunning;
	int64_t nretrying; /* the running jobs that have failed before */
	bool due_next;     /* READY and DUE jobs take turns */
	/* Exactly one of these two processes the messages. */
	struct commands *commands;
	struct destination *reader;
	/* The callbacks of jobs.c. The argument of `on_timer` is the job. */
	void (*on_timer)(void *arg);
	void (*on_job_ended)(struct exec *e);
	int64_t suspect_wait;
	struct bk_timer *slowdown_timer; /* calls jobs_release_next() */
	struct dead_letter_log dead_letters;
	struct bk_log_ratelimit failures, losses, spawn_errors, slowdowns;
	bool warned; /* the user was warned that a hub keeps no try counts */
	bool finishing, finished;
	/* true if waiting jobs are discarded, without acknowledging their
	 * messages */
	bool dropping;
};

static inline const struct options *
options_of(const struct exec *e)
{
	return (e->base.run->o);
}

/* Return true if a topic's later messages must wait for a failed one. For
 * --ack=fd:N, that means that the failed message keeps the window full. */
static inline bool
keeps_order(const struct exec *e)
{
	if (e->reader != NULL)
		return (options_of(e)->prefs.window == 1);
	return (options_of(e)->jobs == 1 || options_of(e)->in_order);
}

/* job.c */

/* Change a job's state, and cancel its timer. */
void job_set_state(struct job *j, enum job_state state);
/* Queue a job that is PAUSED or HELD_BACK for its next try. */
void job_end_wait(struct job *j);
/* Count a failed try, which also shows that the job kills no consumer. */
void job_count_failure(struct job *j);
/* Start a job's timer unless it is running. Return false if out of memory. */
bool job_start_timer(struct job *j, int64_t delay);
/* Create a job, with a copy of the message in the same allocation. */
struct job *job_new(struct exec *e, struct topic *t,
    const struct bk_hub_response *d);
/* Free a job without reporting an outcome. */
void job_free(struct job *j);
/* Return true if a topic may deliver another message. */
bool jobs_accept_more(const struct exec *e, const struct topic *t);
/* Report an outcome to the hub. `delay` is how long the job waits if it goes back
 * there. */
void job_report(const struct job *j, enum bk_hub_outcome_kind kind,
    int64_t delay);
/* Report a job's last outcome in this process, and free the job. Unless the kind
 * is BK_OUTCOME_DONE, the message stays unacknowledged. */
void job_end(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay);

/* job_retry.c */

/* Return true if a job goes back to the hub to wait for its retry. */
bool job_waits_in_hub(const struct job *j);
/* Retry a job after `delay`: through the hub if other workers may take it, and
 * otherwise in this process. */
void job_retry(struct job *j, enum bk_hub_outcome_kind kind, int64_t delay);
/* Retry a job that could not start or publish its dead letter, after a delay that
 * doubles up to `max`. */
void job_retry_after_error(struct job *j, int64_t max);
/* Free a job that another consumer may have now. */
void job_skip(struct job *j, enum assignment assignment);
/* Return true if a job may start a try or publish its dead letter now. Otherwise
 * the job has been postponed or freed. */
bool job_may_proceed(struct job *j);

/* job_slowdown.c */

/* Tell the slowdown about a try, before j->tries counts it. */
void job_note_start(struct job *j);
void job_note_success(const struct job *j);
void job_note_failure(const struct job *j);
/* Put off a retry that the slowdown does not allow yet, and return true. */
bool job_hold_back(struct job *j);
/* End a pause, or queue one held-back job if the slowdown allows its try now. */
void jobs_release_next(struct exec *e);

/* job_dead_letter.c */

/* Describe the result of a job's last try. */
void job_describe(const struct job *j, char *text, size_t size);
/* Publish a job to the dead-letter topic, and then acknowledge it. */
void job_start_dead_letter(struct job *j);
/* Return whether a job's message belongs in the dead-letter topic. */
bool job_is_dead(const struct job *j);

/* job_try.c */

/* Acknowledge, give up or retry a job whose try has ended with j->status. During
 * an interruption, only a rejection or a timeout is surely the job's own failure,
 * and the output closes without waiting for a dead letter. */
void job_end_try(struct job *j);
/* The callback for commands_new(). */
void job_command_ended(struct command *c);
/* Tell the hub that a try is running. `may_return` is false once this process is
 * closing its subscriptions. */
void job_report_start(const struct job *j, bool may_return);
/* Start the READY and DUE jobs, as far as the limits allow. */
void jobs_run_ready(struct exec *e);

#endif
