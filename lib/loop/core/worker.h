/*
 * worker.h - a thread that runs blocking jobs for an event loop, one at a time,
 * and reports their completion on the loop's thread.
 */
#ifndef BK_LOOP_WORKER_H
#define BK_LOOP_WORKER_H

#include "loop/core/loop.h"

#include <bsd/sys/queue.h>
#include <stddef.h>

struct bk_worker_thread;

/* A job, usually embedded in a larger struct. It must stay valid until done()
 * is called. */
struct bk_thread_job {
	void (*run)(struct bk_thread_job *job); /* Runs on the worker thread. */
	void (*done)(
	    struct bk_thread_job *job); /* Runs once, on the loop's thread. */
	bool was_run; /* False if the worker stopped before run() was called. */
	STAILQ_ENTRY(bk_thread_job) link;
};

/* Create a worker. Its thread starts with the first job. Returns NULL with
 * errno on failure. */
struct bk_worker_thread *bk_worker_thread_new(struct bk_loop *loop);
/* Stop the worker and free w, which may be NULL. Waits for the running job;
 * queued jobs are not run. Every remaining job has its done() called before
 * this function returns. */
void bk_worker_thread_free(struct bk_worker_thread *w);

/* Queue a job. Urgent jobs run before normal ones, and each kind runs in FIFO
 * order. Returns 0, or -1 with errno if the thread cannot be started. */
int bk_worker_thread_submit(struct bk_worker_thread *w,
    struct bk_thread_job *job, bool urgent);

/* Run the urgent jobs that are waiting. A long job calls this periodically.
 * Returns false if the worker is stopping, in which case the job should return
 * early. */
bool bk_worker_thread_yield(struct bk_worker_thread *w);

#endif
