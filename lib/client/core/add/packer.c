/* packer.c - encodes batches on the event loop's thread or on worker threads. */
#include "client/core/add/packer.h"

#include <sched.h>
#include <stdlib.h>
#include <sys/param.h>

/* Maximum number of compression threads. More would be idle, because the event
 * loop fills batches only about as fast as three threads compress them. */
#define WORKERS_MAX 3
/* A worker thread accepts up to JOBS_PER_WORKER jobs of any size. It accepts
 * further jobs only while the estimated size of its queue stays within
 * QUEUE_BYTES or the client's compress_backlog, whichever is larger. */
#define JOBS_PER_WORKER 4
#define QUEUE_BYTES (JOBS_PER_WORKER * BK_BATCH_PAYLOAD_MAX)
/* The most finished jobs that are kept, with their buffers, for reuse. */
#define SPARES_MAX (WORKERS_MAX * JOBS_PER_WORKER + 2)
/* A job below this size is compressed on the caller's thread, because passing
 * it to a worker costs more than it saves. */
#define BULK_BYTES ((size_t)24 * 1024)

/* The state and buffers of one thread that encodes batches. */
struct bk_pack_worker {
	struct bk_worker_thread *thread;
	/* The number of jobs that are queued or running on this thread. */
	int jobs;
	struct bk_zstd zstd;
	/* Compresses encrypted entries, in which only repeats can shrink. */
	struct bk_zstd repeats;
	struct bk_buf scratch;
};

struct bk_packer {
	struct bk_client *c;
	unsigned refs;
	struct bk_batch_cache *_Atomic cache; /* May be NULL. */
	SLIST_HEAD(, bk_pack_job) spares;
	int nspares;
	/* The working memory for jobs that run on the event loop's thread. */
	struct bk_pack_worker own;
	struct bk_pack_worker workers[WORKERS_MAX];
	int nworkers;
};

/* Return how many worker threads to use. One CPU is left for the event loop. */
static int
count_workers(const struct bk_client *c)
{
	cpu_set_t cpus;

	if (c->thread_loop == NULL ||
	    sched_getaffinity(0, sizeof(cpus), &cpus) == -1)
		return (0);
	return (CPU_COUNT(&cpus) > WORKERS_MAX ? WORKERS_MAX :
						 CPU_COUNT(&cpus) - 1);
}

struct bk_packer *
bk_packer_acquire(struct bk_client *c)
{
	if (c->packer == NULL) {
		if ((c->packer = calloc(1, sizeof(*c->packer))) == NULL)
			return (NULL);
		c->packer->c = c;
		c->packer->nworkers = count_workers(c);
		c->packer->own.zstd.fast = c->compress_fast;
		for (int i = 0; i < WORKERS_MAX; i++)
			c->packer->workers[i].zstd.fast = c->compress_fast;
	}
	c->packer->refs++;
	return (c->packer);
}

void
bk_packer_use_cache(struct bk_packer *p, struct bk_batch_cache *cache)
{
	p->cache = cache;
}

static void
worker_fini(struct bk_pack_worker *w)
{
	bk_worker_thread_free(w->thread);
	bk_zstd_fini(&w->zstd);
	bk_zstd_fini(&w->repeats);
	bk_buf_fini(&w->scratch);
}

static void
job_destroy(struct bk_pack_job *job)
{
	for (int i = 0; i < job->npacks; i++)
		bk_batch_builder_fini(&job->packs[i].builder);
	bk_batch_builder_fini(&job->plain.builder);
	bk_buf_fini(&job->plain.oversized);
	bk_encryptor_fini(&job->plain.encryptor);
	free(job);
}

static struct bk_pack_job *
take_spare(struct bk_packer *p)
{
	struct bk_pack_job *job = SLIST_FIRST(&p->spares);

	if (job != NULL) {
		SLIST_REMOVE_HEAD(&p->spares, link);
		p->nspares--;
	}
	return (job);
}

void
bk_packer_release(struct bk_packer *p)
{
	struct bk_pack_job *job;

	if (p == NULL || --p->refs > 0)
		return;
	for (int i = 0; i < p->nworkers; i++)
		worker_fini(&p->workers[i]);
	worker_fini(&p->own);
	while ((job = take_spare(p)) != NULL)
		job_destroy(job);
	p->c->packer = NULL;
	free(p);
}

struct bk_pack_job *
bk_pack_job_new(struct bk_packer *p, int npacks)
{
	struct bk_pack_job *job = take_spare(p);

	if (job != NULL && job->npacks == npacks)
		return (job);
	if (job != NULL)
		job_destroy(job);
	job = calloc(1, sizeof(*job) + (size_t)npacks * sizeof(*job->packs));
	if (job == NULL)
		return (NULL);
	job->packer = p;
	job->npacks = npacks;
	return (job);
}

void
bk_pack_job_free(struct bk_pack_job *job)
{
	bool is_empty = true;

	if (job == NULL)
		return;
	job->done = NULL;
	if (job->worker != NULL)
		/* A worker still has the job; on_job_done() frees it. */
		return;
	for (int i = 0; i < job->npacks; i++) {
		free(job->packs[i].batch);
		job->packs[i].batch = NULL;
		is_empty &= job->packs[i].builder.header.count == 0;
	}
	is_empty &= job->plain.builder.header.count == 0 &&
	    bk_buf_len(&job->plain.oversized) == 0;
	if (!is_empty || job->packer->nspares == SPARES_MAX) {
		job_destroy(job);
		return;
	}
	SLIST_INSERT_HEAD(&job->packer->spares, job, link);
	job->packer->nspares++;
}

/* Encode each batch into an allocation of its exact size. */
static void
encode(struct bk_pack_job *job, struct bk_pack_worker *w)
{
	uint32_t nplain = job->plain.builder.header.count;
	struct bk_zstd *z = job->compress ? &w->zstd : NULL;

	if (nplain > 0) {
		if (bk_plain_batch_encrypt(&job->plain, z, &w->scratch,
			job->packs) != 0)
			return;
		/* The references compress even if the plaintext does not. */
		w->repeats.fast = true;
		z = nplain > 1 && !job->packer->c->uncompressed ? &w->repeats :
								  NULL;
	}
	for (int i = 0; i < job->npacks; i++) {
		struct bk_pack *pack = &job->packs[i];

		w->scratch.end = 0;
		if (pack->builder.header.count == 0 ||
		    bk_batch_finish_cached(&pack->builder, z,
			job->packer->cache, &w->scratch) != 0)
			continue;
		pack->len = w->scratch.end;
		if ((pack->batch = malloc(pack->len)) != NULL)
			memcpy(pack->batch, w->scratch.data, pack->len);
	}
}

static void
run_job(struct bk_thread_job *base)
{
	struct bk_pack_job *job = (struct bk_pack_job *)base;

	encode(job, job->worker);
}

static void
on_job_done(struct bk_thread_job *base)
{
	struct bk_pack_job *job = (struct bk_pack_job *)base;

	job->worker->jobs--;
	job->worker = NULL;
	if (job->done != NULL)
		job->done(job->arg);
	else
		bk_pack_job_free(job);
}

static size_t
job_bytes(const struct bk_pack_job *job)
{
	size_t bytes = bk_buf_len(&job->plain.builder.payloads);

	for (int i = 0; i < job->npacks; i++)
		bytes += bk_buf_len(&job->packs[i].builder.payloads);
	return (bytes);
}

/* Pass the job to the least busy worker. Return false if the job is too small
 * for that, or if no worker can take it. */
static bool
submit(struct bk_packer *p, struct bk_pack_job *job)
{
	struct bk_pack_worker *w = &p->workers[0];
	size_t bytes = job_bytes(job);

	for (int i = 1; i < p->nworkers; i++)
		if (p->workers[i].jobs < w->jobs)
			w = &p->workers[i];
	if (p->nworkers == 0 || bytes < BULK_BYTES ||
	    (w->jobs >= JOBS_PER_WORKER &&
		(size_t)(w->jobs + 1) * bytes >
		    MAX(QUEUE_BYTES, p->c->compress_backlog)) ||
	    (w->thread == NULL &&
		(w->thread = bk_worker_thread_new(p->c->thread_loop)) == NULL))
		return (false);
	job->job = (struct bk_thread_job){.run = run_job, .done = on_job_done};
	job->worker = w;
	if (bk_worker_thread_submit(w->thread, &job->job, false) == -1) {
		job->worker = NULL;
		return (false);
	}
	w->jobs++;
	return (true);
}

bool
bk_pack_job_run(struct bk_pack_job *job, bool compress, void (*done)(void *arg),
    void *arg)
{
	job->compress = compress;
	job->done = done;
	job->arg = arg;
	if ((compress || job->plain.builder.header.count > 0) &&
	    submit(job->packer, job))
		return (false);
	encode(job, &job->packer->own);
	return (true);
}
