/*
 * worker.c - a worker thread with queues for urgent, normal and completed jobs.
 */
#include "loop/core/worker.h"

#include "base/os/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

STAILQ_HEAD(job_list, bk_thread_job);

struct bk_worker_thread {
	struct bk_wake *wake;
	bool is_started; /* Accessed only by the loop's thread. */
	pthread_t thread;
	pthread_mutex_t lock; /* Protects the members below. */
	pthread_cond_t has_work;
	struct job_list urgent, normal, done;
	bool is_stopping;
};

/* Call the done callbacks of the completed jobs, on the loop's thread. */
static void
deliver(void *arg)
{
	struct bk_worker_thread *w = arg;
	struct job_list done = STAILQ_HEAD_INITIALIZER(done);
	struct bk_thread_job *job;

	(void)pthread_mutex_lock(&w->lock);
	STAILQ_CONCAT(&done, &w->done);
	(void)pthread_mutex_unlock(&w->lock);
	while ((job = STAILQ_FIRST(&done)) != NULL) {
		STAILQ_REMOVE_HEAD(&done, link);
		job->done(job);
	}
}

struct bk_worker_thread *
bk_worker_thread_new(struct bk_loop *loop)
{
	struct bk_worker_thread *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return (NULL);
	w->wake = bk_wake_new(loop, deliver, w);
	if (w->wake == NULL) {
		free(w);
		return (NULL);
	}
	(void)pthread_mutex_init(&w->lock, NULL);
	(void)pthread_cond_init(&w->has_work, NULL);
	STAILQ_INIT(&w->urgent);
	STAILQ_INIT(&w->normal);
	STAILQ_INIT(&w->done);
	return (w);
}

/* Dequeue the next job, or return NULL. The caller must hold the lock. */
static struct bk_thread_job *
dequeue(struct bk_worker_thread *w, bool also_normal)
{
	struct job_list *list = &w->urgent;
	struct bk_thread_job *job;

	if (STAILQ_EMPTY(list) && also_normal)
		list = &w->normal;
	job = STAILQ_FIRST(list);
	if (job != NULL)
		STAILQ_REMOVE_HEAD(list, link);
	return (job);
}

/* Run a job. The caller holds the lock, which is released while the job
 * runs. */
static void
run(struct bk_worker_thread *w, struct bk_thread_job *job)
{
	(void)pthread_mutex_unlock(&w->lock);
	job->was_run = true;
	job->run(job);
	(void)pthread_mutex_lock(&w->lock);
	STAILQ_INSERT_TAIL(&w->done, job, link);
	bk_wake_up(w->wake);
}

static void *
work(void *arg)
{
	struct bk_worker_thread *w = arg;
	struct bk_thread_job *job;

	(void)pthread_mutex_lock(&w->lock);
	while (!w->is_stopping) {
		job = dequeue(w, true);
		if (job != NULL)
			run(w, job);
		else
			(void)pthread_cond_wait(&w->has_work, &w->lock);
	}
	(void)pthread_mutex_unlock(&w->lock);
	return (NULL);
}

int
bk_worker_thread_submit(struct bk_worker_thread *w, struct bk_thread_job *job,
    bool urgent)
{
	if (!w->is_started &&
	    (errno = bk_thread_start(&w->thread, work, w)) != 0)
		return (-1);
	w->is_started = true;
	job->was_run = false;
	(void)pthread_mutex_lock(&w->lock);
	STAILQ_INSERT_TAIL(urgent ? &w->urgent : &w->normal, job, link);
	(void)pthread_cond_signal(&w->has_work);
	(void)pthread_mutex_unlock(&w->lock);
	return (0);
}

bool
bk_worker_thread_yield(struct bk_worker_thread *w)
{
	struct bk_thread_job *job;
	bool go_on;

	(void)pthread_mutex_lock(&w->lock);
	while (!w->is_stopping && (job = dequeue(w, false)) != NULL)
		run(w, job);
	go_on = !w->is_stopping;
	(void)pthread_mutex_unlock(&w->lock);
	return (go_on);
}

void
bk_worker_thread_free(struct bk_worker_thread *w)
{
	if (w == NULL)
		return;
	(void)pthread_mutex_lock(&w->lock);
	w->is_stopping = true;
	(void)pthread_cond_signal(&w->has_work);
	(void)pthread_mutex_unlock(&w->lock);
	if (w->is_started)
		(void)pthread_join(w->thread, NULL);
	STAILQ_CONCAT(&w->done, &w->urgent);
	STAILQ_CONCAT(&w->done, &w->normal);
	deliver(w);
	bk_wake_free(w->wake);
	(void)pthread_cond_destroy(&w->has_work);
	(void)pthread_mutex_destroy(&w->lock);
	free(w);
}
