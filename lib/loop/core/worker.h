/*
 * worker.h - a thread that does one job after another for the loop. The store
 * has two: one writes (flush, merge, reclaim), one reads.
 */
#ifndef BK_WORKER_H
#define BK_WORKER_H

#include "loop/core/loop.h"

#include <bsd/sys/queue.h>
#include <stdbool.h>
#include <stddef.h>

struct bk_worker_thread;

/* Part of what the job is about; its owner keeps it until done() is called. */
struct bk_job {
	void (*run)(struct bk_job *job);  /* on the thread */
	void (*done)(struct bk_job *job); /* on the loop, once */
	bool was_run;                     /* false: the worker was stopped */
	STAILQ_ENTRY(bk_job) link;
};

/* The thread starts with the first job. NULL with errno set. */
struct bk_worker_thread *bk_worker_thread_new(struct bk_loop *loop);
/* Let the running job end, call done() of all jobs, from here, and free. NULL
 * is fine. */
void bk_worker_thread_free(struct bk_worker_thread *w);

/* Queue a job; urgent ones go before all others, in order among themselves. -1
 * with errno set if the thread cannot be started. */
int bk_worker_thread_do(struct bk_worker_thread *w, struct bk_job *job,
    bool urgent);

/* From within a job that takes long: run the urgent jobs that wait. Returns
 * false if the worker is being stopped, so that the job should end. */
bool bk_worker_thread_pause(struct bk_worker_thread *w);

#endif
