/*
 * jobs_impl.h - the private state of the jobs. Each file calls only those that are listed
 * before it here. They connect the state machine of lib/client/worker/job.h to the
 * session, the commands and the reader.
 */
#ifndef SUB_JOBS_IMPL_H
#define SUB_JOBS_IMPL_H

#include "client/worker/job.h"
#include "hub-sub/jobs/command.h"
#include "hub-sub/jobs/jobs.h"
#include "hub-sub/jobs/rate.h"
#include "hub-sub/subscribe/assignment.h"

struct job {
	struct bk_job_base base; /* must be the first member */
	struct command command;
	struct jobs *all;
	struct topic *topic;
	uint32_t delivery;             /* the number that the next try shows */
	uint32_t attachment;           /* see assignment_check() */
	struct bk_timer *signal_timer; /* delays the end of a try, or is NULL */
	int64_t offset;  /* where the last try begins in the output */
	int64_t started; /* when that try began, in monotonic ns */
	size_t size;     /* bytes allocated for this job */
	uint8_t content[];
};

struct jobs {
	struct destination base; /* must be the first member */
	const struct options *o;
	struct bk_jobs machine;
	size_t bytes[BK_JOB_STATES]; /* total size of the jobs in each state */
	size_t topic_key;            /* finds the struct job_topic */

	/* Exactly one of these two processes the messages. */
	struct commands *commands;
	struct destination *reader;

	/* What may start now; see pace.c. */
	struct rate rate;
	struct destination_limits limits;
	struct bk_timer *pace_timer; /* calls job_pace_changed() */

	struct bk_log_ratelimit losses, spawn_errors, bad_delays;
	bool warned; /* the user was warned that a hub keeps no try counts */
	bool finishing, finished;
};

/* queue.c allocates the jobs, and limits how many arrive. */

void queue_init(struct jobs *all);
/* Create a READY job with a copy of the message. */
struct job *job_new(struct jobs *all, struct topic *t,
    const struct bk_hub_response *d);
void job_free(struct bk_job_base *job);
void queue_account(const struct bk_job_base *job, int sign);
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
/* Tell the hub that a try is running. `may_return` is false once this process is
 * closing its subscriptions. */
void try_report_start(const struct job *j, bool may_return);
/* Record how a try has ended. `delay` is the time that it chose for its retry, or NULL. */
void try_set_result(struct job *j, int status, const char *delay);
/* With --verbose, log that result. */
void try_log(const struct job *j);
/* Describe the result of a job's last try. */
void try_describe(const struct bk_job_base *job, char *text, size_t size);

/* job.c passes these events to the state machine, and carries out its decisions. */

extern const struct bk_job_ops job_ops;
/* A try has ended; see commands_new() and output_owner.conclude. */
void job_command_ended(struct command *c, const char *delay);
bool job_reader_responded(struct topic *t, uint64_t id, int status,
    const char *delay);
/* A limit of pace.c has ended. `arg` is the struct jobs. */
void job_pace_changed(void *arg);
/* See destination_ops.pause_changed. */
void job_pause_changed(struct destination *d, struct topic *t);
/* No more messages will arrive; see destination_ops.finish. */
void job_finish_all(struct destination *d, bool completes);

#endif
