/* job_queue.h - keeps a queue of jobs for each state. Only job.c uses it. */
#ifndef BK_JOB_QUEUE_H
#define BK_JOB_QUEUE_H

#include "client/worker/job.h"

/* Append a job to the queue of its state, or remove it. */
void bk_job_enqueue(struct bk_job_base *j);
void bk_job_dequeue(struct bk_job_base *j);
/* Return the job that is tried next, or NULL. New jobs and retries take turns, so that
 * neither waits for all of the others, unless the retry rule chooses. The result may be
 * a last try that the rule does not allow yet. */
struct bk_job_base *bk_jobs_next(const struct bk_jobs *all);

#endif
