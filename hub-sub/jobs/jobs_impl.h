/*
 * jobs_impl.h - the private state of the jobs. Each file calls only those that are listed
 * before it here. jobs.c connects job.c to the session, the commands and the reader.
 */
#ifndef SUB_JOBS_IMPL_H
#define SUB_JOBS_IMPL_H

#include "client/worker/tries.h"
#include "env/log_ratelimit.h"
#include "hub-sub/jobs/command.h"
#include "hub-sub/jobs/jobs.h"
#include "hub-sub/jobs/rate.h"
#include "hub-sub/subscribe/assignment.h"

/* Among the DUE jobs, higher numbers of tries count as equal. */
#define RANK_MAX 255

/* job.c describes the states, and makes every transition. */
enum job_state { READY, RUNNING, PAUSED, DUE, LAST_TRY, DEAD_LETTER, NSTATES };

struct job {
	struct command command; /* must be the first member */
	struct jobs *all;
	TAILQ_ENTRY(job) next, in_rank;
	enum job_state state;
	struct topic *topic;
	struct bk_hub_message message; /* points into `content` */
	struct bk_tries tries;
	struct bk_dead_move move;
	uint32_t delivery;   /* the number that the next try shows */
	uint32_t attachment; /* see assignment_check() */
	uint64_t serial;     /* the order in which jobs entered their states */
	struct bk_timer *timer; /* created on first use */
	int64_t error_delay;    /* the next delay after an error of hub-sub */
	int64_t offset;         /* where the last try begins in the output */
	/* true if the next retry publishes the message to the dead-letter topic
	 * instead of trying it */
	bool dead;
	/* The job holds back no others; see bk_dead_letter_rest(). */
	bool circling;
	/* The job has been PAUSED since it arrived, and does not count for --count yet. */
	bool is_early;
	size_t size; /* bytes allocated for this job */
	uint8_t content[];
};

struct jobs {
	struct destination base; /* must be the first member */
	const struct options *o;
	struct bk_loop *loop;

	/* The jobs of each state, and their totals; see queue.c. */
	TAILQ_HEAD(, job) queue[NSTATES];
	size_t bytes[NSTATES]; /* total size of the jobs in each state */
	int64_t nrunning;
	TAILQ_HEAD(,
	    job) ranks[RANK_MAX + 1]; /* the DUE jobs, by their tries */
	uint64_t serial;              /* the highest serial number of a job */
	int suspects;                 /* jobs that run alone, or are about to */
	size_t topic_key;             /* finds the struct job_topic */
	bool due_next;                /* READY and DUE jobs take turns */

	/* Exactly one of these two processes the messages. */
	struct commands *commands;
	struct destination *reader;

	/* What may start now; see pace.c. */
	struct bk_retry_rule rule;
	struct rate rate;
	struct destination_limits limits;
	struct bk_timer *pace_timer; /* calls job_pace_changed() */

	int64_t suspect_wait;
	struct bk_dead_letters dead_letters;
	struct bk_log_ratelimit failures, losses, spawn_errors, bad_delays;
	bool warned; /* the user was warned that a hub keeps no try counts */
	bool finishing, finished;
	/* true if waiting jobs are discarded, without acknowledging their
	 * messages */
	bool dropping;
};

/* Return true if a topic's later messages must wait for a failed one. For
 * --ack=fd:N, that means that the failed message keeps the window full. */
static inline bool
keeps_order(const struct jobs *all)
{
	if (all->reader != NULL)
		return (all->o->prefs.window == 1);
	return (all->o->jobs == 1 || all->o->in_order);
}

/* queue.c stores the jobs, and keeps the totals of each state. */

void queue_init(struct jobs *all);
/* Create a READY job with a copy of the message. Return NULL if out of memory. */
struct job *job_new(struct jobs *all, struct topic *t,
    const struct bk_hub_response *d);
/* Free a job without reporting an outcome. */
void job_free(struct job *j);
/* Append a job to the queue of its state, or remove it. */
void queue_add(struct job *j);
void queue_remove(struct job *j);
void queue_move_to_front(struct job *j);
/* Count a failed try, and return the delay before the next one. */
int64_t queue_count_failure(struct job *j);
/* Return the job that is tried next, or NULL. New jobs and retries take turns, so that
 * neither waits for all of the others, unless the retry rule chooses. The result may be
 * a last try that the rule does not allow yet. */
struct job *queue_next(const struct jobs *all);
/* Return true if a topic may deliver another message. */
bool queue_accepts(const struct jobs *all, struct topic *t);

/* pace.c decides when a try may start, and keeps all->limits current. */

void pace_init(struct jobs *all);
void pace_update(struct jobs *all, int64_t now);
void pace_note_start(struct jobs *all);
void pace_note_end(const struct job *j);

/* try.c passes a job to its command or the reader, and reports on it. */

/* Start a job's command, or write it to the reader. Return 0 or an errno value. */
int try_start(struct job *j);
/* Report an outcome to the hub; see bk_tries_outcome(). */
void try_report(const struct job *j, enum bk_hub_outcome_kind kind,
    int64_t delay);
/* Tell the hub that a try is running. `may_return` is false once this process is
 * closing its subscriptions. */
void try_report_start(const struct job *j, bool may_return);
/* Record how a try has ended. `delay` is the time that it chose for its retry, or NULL. */
void try_set_result(struct job *j, int status, const char *delay);
/* Describe the result of a job's last try. */
void try_describe(const struct job *j, char *text, size_t size);
/* Warn that a try has failed, and that the next one follows after `delay`. */
void try_log_failure(const struct job *j, int64_t delay);

/* job.c moves the jobs between their states, in response to these events. */

extern const struct bk_dead_letter_ops job_dead_letter_ops;
/* A job has been created. `wait` is the rest of a delay that it chose in an earlier
 * process, or 0. */
void job_arrived(struct job *j, int64_t wait);
/* A try has ended; see commands_new() and output_owner.conclude. */
void job_command_ended(struct command *c, const char *delay);
bool job_reader_responded(struct topic *t, uint64_t id, int status,
    const char *delay);
/* An operator has made a waiting job due, or has skipped it. */
void job_steered(struct job *j);
/* A limit of pace.c has ended. `arg` is the struct jobs. */
void job_pace_changed(void *arg);
/* No more messages will arrive; see destination_ops.finish. */
void job_finish_all(struct destination *d, bool completes);

#endif
