/* sieve.c - searches batches on worker threads or on the caller's thread. */
#include "client/ledger/reader/sieve.h"

#include "base/array.h"
#include "client/core/encrypted_batch.h"
#include "loop/core/worker.h"

#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

/* More threads would be idle, because one event loop receives all their input. */
#define THREADS_MAX 16
#define JOBS_PER_THREAD 4
/* Below both sizes, passing a job to a thread costs more than it saves. */
#define BULK_BYTES ((size_t)64 * 1024)
#define BULK_ENTRIES 4096
/* In a scan, other jobs run meanwhile, so the sizes are divided by this. */
#define SCAN_DIVISOR 16
/* Counts may take this multiple of `result_bytes`, because they rarely get that large. */
constexpr size_t COUNTS_FACTOR = 8;

/* The working memory of one thread. */
struct searcher {
	struct bk_worker_thread *thread;
	int jobs; /* The number of jobs that are queued or running on the thread. */
	void *state;
	struct bk_zstd zstd;
	struct bk_batch_reader batch;
	struct bk_decryptor decryptor;
	struct bk_buf scratch;
	/* No payload of the current batch that ends before this address matches. It is NULL
	 * if the batch has not been searched yet. */
	const uint8_t *candidate;
};

struct bk_sieve {
	struct bk_loop *loop;
	const struct bk_sieve_ops *ops;
	struct bk_sieve_counter counter;
	int64_t progress;
	struct searcher own, threads[THREADS_MAX];
	int nthreads;
};

/* One entry, or consecutive entries that do not match or have been counted. */
struct result {
	int64_t first;
	/* The header of the last entry, and the highest time. */
	struct bk_entry_header header;
	int64_t time_ms;
	size_t offset; /* The payload's place in the `payloads` of the job. */
	uint32_t len;
	enum bk_match match;
	void *counts; /* NULL unless some of the entries have been counted. */
};

struct bk_sieve_job {
	struct bk_thread_job job; /* This must be the first member. */
	struct bk_sieve *sieve;
	struct bk_sieve_input in;   /* Its `batches` are those that remain. */
	struct bk_keyring *keyring; /* A private copy of the keys, or NULL. */
	struct searcher *searcher;  /* The thread that has the job, or NULL. */
	atomic_bool abandoned;
	uint8_t *memory; /* See bk_sieve_job_free(). */
	struct result *results;
	size_t nresults, capacity, taken;
	struct bk_buf payloads;
	/* Further matches may join the counts of the last result. */
	bool is_counting;
	/* No counts have begun in this batch. This limits their cost if many entries must be
	 * delivered. */
	bool may_begin_counts;
	size_t counts_bytes; /* The size of the counts that have ended. */
};

struct bk_sieve *
bk_sieve_new(struct bk_loop *loop, const struct bk_sieve_ops *ops, void *state)
{
	struct bk_sieve *s = calloc(1, sizeof(*s));
	cpu_set_t cpus;

	if (s == NULL)
		return (NULL);
	s->loop = loop;
	s->ops = ops;
	s->own.state = state;
	if (loop != NULL && sched_getaffinity(0, sizeof(cpus), &cpus) == 0 &&
	    CPU_COUNT(&cpus) > 1)
		s->nthreads = MIN(CPU_COUNT(&cpus), THREADS_MAX);
	return (s);
}

void
bk_sieve_set_counter(struct bk_sieve *s, const struct bk_sieve_counter *counter)
{
	s->counter = *counter;
}

static void
searcher_fini(struct searcher *t)
{
	bk_worker_thread_free(t->thread);
	bk_zstd_fini(&t->zstd);
	bk_batch_reader_fini(&t->batch);
	bk_decryptor_fini(&t->decryptor);
	bk_buf_fini(&t->scratch);
}

void
bk_sieve_free(struct bk_sieve *s)
{
	if (s == NULL)
		return;
	for (int i = 0; i < s->nthreads; i++) {
		searcher_fini(&s->threads[i]);
		if (s->threads[i].state != NULL)
			s->ops->free(s->threads[i].state);
	}
	searcher_fini(&s->own);
	free(s);
}

int64_t
bk_sieve_progress(const struct bk_sieve *s)
{
	return (s->progress);
}

void
bk_sieve_add_progress(struct bk_sieve *s, int64_t entries)
{
	s->progress += entries;
}

enum bk_match
bk_sieve_test(struct bk_sieve *s, struct bk_bytes payload)
{
	return (s->ops->test(s->own.state, payload));
}

size_t
bk_sieve_threads(const struct bk_sieve *s)
{
	return (s != NULL ? (size_t)s->nthreads : 0);
}

size_t
bk_sieve_width(const struct bk_sieve *s)
{
	return ((size_t)s->nthreads * JOBS_PER_THREAD);
}

/* The functions below do a job's work, on any thread. */

/* Test a payload. If it is the current one of `batch`, one search rules out many. */
static enum bk_match
judge(const struct bk_sieve_ops *ops, struct searcher *t,
    const struct bk_batch_reader *batch, const uint8_t *data, size_t len)
{
	const struct bk_bytes *all = &batch->all_payloads;

	if (len > 0 && data + len == batch->payload) {
		if (t->candidate == NULL || data == all->data ||
		    t->candidate < data)
			t->candidate = data +
			    ops->skip(t->state,
				(struct bk_bytes){data,
				    all->len - (size_t)(data - all->data)});
		if (data + len < t->candidate)
			return (BK_NO_MATCH);
	}
	return (ops->test(t->state, (struct bk_bytes){data, len}));
}

static inline bool
follows(const struct result *r, const struct bk_batch_entry *e)
{
	return (r->header.entry_id + 1 == e->header.entry_id);
}

static inline void
extend(struct result *r, const struct bk_batch_entry *e)
{
	r->header.entry_id++;
	r->header.lac = e->header.lac;
	r->header.length = e->header.length;
	r->time_ms = MAX(r->time_ms, e->time_ms);
}

/* Return false if the job must stop. */
static bool
add_result(struct bk_sieve_job *job, const struct bk_batch_entry *e,
    enum bk_match match)
{
	size_t len = match == BK_NO_MATCH ? 0 : e->payload.len;
	size_t offset;

	if (match == BK_NO_MATCH && job->nresults > 0) {
		struct result *last = &job->results[job->nresults - 1];

		if (last->match == BK_NO_MATCH && last->counts == nullptr &&
		    follows(last, e)) {
			extend(last, e);
			return (true);
		}
	}
	offset = bk_buf_len(&job->payloads);
	if (BK_ARRAY_RESERVE(job->results, job->capacity, job->nresults + 1) !=
		0 ||
	    (len > 0 && bk_buf_put(&job->payloads, e->payload.data, len) != 0))
		return (false);
	job->results[job->nresults++] = (struct result){e->header.entry_id,
	    e->header, e->time_ms, offset, (uint32_t)len, match, nullptr};
	/* Tests that fail are slow, so the user should learn of the first at once. */
	return (match != BK_MATCH_FAILED);
}

static size_t
counts_size(const struct bk_sieve_job *job)
{
	return (job->counts_bytes +
	    (job->is_counting ? job->sieve->counter.size(
				    job->results[job->nresults - 1].counts) :
				0));
}

static void
end_counts(struct bk_sieve_job *job)
{
	job->counts_bytes = counts_size(job);
	job->is_counting = false;
}

static bool
count_match(const struct bk_sieve_job *job, struct searcher *t,
    const struct bk_batch_entry *e, void **counts)
{
	const struct bk_read_entry entry = {.entry_id = e->header.entry_id,
	    .payload = e->payload,
	    .header = e->header,
	    .time_ms = e->time_ms};

	return (job->sieve->counter.count(t->state, counts, &entry,
	    job->in.total->log));
}

static bool
begin_counts(struct bk_sieve_job *job, struct searcher *t,
    const struct bk_batch_entry *e)
{
	struct result r = {e->header.entry_id, e->header, e->time_ms,
	    .match = BK_NO_MATCH};

	job->may_begin_counts = false;
	job->is_counting = count_match(job, t, e, &r.counts) &&
	    BK_ARRAY_RESERVE(job->results, job->capacity, job->nresults + 1) ==
		0;
	if (job->is_counting)
		job->results[job->nresults++] = r;
	else if (r.counts != nullptr)
		job->sieve->counter.free(r.counts);
	return (job->is_counting);
}

/* Add an entry to a result with counts. Return false if it needs a result without. */
static inline bool
add_to_counts(struct bk_sieve_job *job, struct searcher *t,
    const struct bk_batch_entry *e, enum bk_match match)
{
	const struct bk_sieve_counter *c = &job->sieve->counter;
	bool is_in_period = e->time_ms >= c->since && e->time_ms < c->until;
	bool may_count = is_in_period && match == BK_MATCH;

	if (job->is_counting) {
		struct result *last = &job->results[job->nresults - 1];

		if (follows(last, e) &&
		    (may_count ? count_match(job, t, e, &last->counts) :
				 is_in_period && match == BK_NO_MATCH)) {
			extend(last, e);
			return (true);
		}
		end_counts(job);
	}
	return (may_count && job->may_begin_counts && begin_counts(job, t, e));
}

/* Verify the digest of an entry, and decrypt it. */
static bool
open_entry(struct bk_sieve_job *job, struct searcher *t,
    struct bk_batch_entry *e)
{
	return (
	    bk_batch_entry_verify(&job->in.digester, e, &t->scratch) == BK_OK &&
	    (job->keyring == NULL ||
		bk_decryptor_open(&t->decryptor, job->keyring, &t->zstd,
		    job->in.encrypted_for, e) == BK_OK));
}

/* Search the first of the remaining batches. Return false if the job cannot go on. */
static bool
search_batch(struct bk_sieve_job *job, struct searcher *t)
{
	const struct bk_batch_reader *text =
	    job->keyring != NULL ? &t->decryptor.batch : &t->batch;
	const struct bk_batch_entry *e;
	struct bk_batch_entry opened;
	enum bk_match match;

	if (bk_batch_open(&t->batch, &t->zstd, job->in.batches) != BK_OK)
		return (false);
	t->candidate = NULL;
	job->may_begin_counts = true;
	while ((e = bk_batch_next(&t->batch)) != NULL) {
		if (e->header.entry_id > job->in.last ||
		    atomic_load_explicit(&job->abandoned, memory_order_relaxed))
			return (false);
		if (job->keyring != NULL ||
		    e->digest != (int)job->in.digester.type) {
			opened = *e;
			e = &opened;
			if (!open_entry(job, t, &opened))
				return (false);
		}
		if (e->header.entry_id < job->in.first)
			continue;
		match = judge(job->sieve->ops, t, text, e->payload.data,
		    e->payload.len);
		if (job->in.total != nullptr && add_to_counts(job, t, e, match))
			continue;
		if (!add_result(job, e, match))
			return (false);
	}
	return (true);
}

static void
clear_results(struct bk_sieve_job *job)
{
	for (size_t i = 0; job->in.total != nullptr && i < job->nresults; i++)
		if (job->results[i].counts != nullptr)
			job->sieve->counter.free(job->results[i].counts);
	job->nresults = job->taken = job->payloads.end = job->counts_bytes = 0;
	job->is_counting = false;
}

/* Replace the results with those of the next batches. */
static void
search(struct bk_sieve_job *job, struct searcher *t)
{
	struct bk_bytes *rest = &job->in.batches;
	struct bk_batch_header h;

	clear_results(job);
	/* The thread's previous job may belong to another ledger. */
	bk_decryptor_fini(&t->decryptor);
	do {
		if (!bk_batch_peek(*rest, &h) ||
		    (h.last >= job->in.first && !search_batch(job, t))) {
			rest->len = 0;
			break;
		}
		rest->data += h.size;
		rest->len -= h.size;
		/* The previous response may supply the first batch too. */
		if (h.first <= job->in.first || job->in.is_striped)
			end_counts(job);
	} while (job->nresults * sizeof(*job->results) +
		bk_buf_len(&job->payloads) + counts_size(job) / COUNTS_FACTOR <
	    job->in.result_bytes);
}

static void
run_job(struct bk_thread_job *base)
{
	struct bk_sieve_job *job = (struct bk_sieve_job *)base;

	search(job, job->searcher);
}

/* The functions below start jobs, and take their results. */

static void
destroy(struct bk_sieve_job *job)
{
	if (job->keyring != NULL)
		bk_keyring_fini(job->keyring);
	free(job->keyring);
	free(job->memory);
	clear_results(job);
	free(job->results);
	bk_buf_fini(&job->payloads);
	free(job);
}

static void
on_job_done(struct bk_thread_job *base)
{
	struct bk_sieve_job *job = (struct bk_sieve_job *)base;

	job->searcher->jobs--;
	job->searcher = NULL;
	if (atomic_load(&job->abandoned))
		destroy(job);
	else
		job->in.ready(job->in.arg);
}

/* Pass the job to the least busy thread. If that fails, bk_sieve_job_get() does the work. */
static void
submit(struct bk_sieve *s, struct bk_sieve_job *job)
{
	struct searcher *t = &s->threads[0];

	for (int i = 1; i < s->nthreads; i++)
		if (s->threads[i].jobs < t->jobs)
			t = &s->threads[i];
	if ((t->state == NULL &&
		(t->state = s->ops->copy(s->own.state)) == NULL) ||
	    (t->thread == NULL &&
		(t->thread = bk_worker_thread_new(s->loop)) == NULL))
		return;
	job->job = (struct bk_thread_job){.run = run_job, .done = on_job_done};
	job->searcher = t;
	if (bk_worker_thread_submit(t->thread, &job->job, false) == 0)
		t->jobs++;
	else
		job->searcher = NULL;
}

struct bk_sieve_job *
bk_sieve_job_new(struct bk_sieve *s, const struct bk_sieve_input *in)
{
	struct bk_sieve_job *job = calloc(1, sizeof(*job));
	unsigned divisor = in->is_scan ? SCAN_DIVISOR : 1;

	if (job == NULL)
		return (NULL);
	job->sieve = s;
	job->in = *in;
	if (in->keyring != NULL) {
		if ((job->keyring = calloc(1, sizeof(*job->keyring))) == NULL) {
			free(job);
			return (NULL);
		}
		memcpy(job->keyring->keys, in->keyring->keys,
		    sizeof(job->keyring->keys));
		job->keyring->nkeys = in->keyring->nkeys;
	}
	if (s->nthreads > 0 &&
	    (in->batches.len >= BULK_BYTES / divisor ||
		in->last - in->first >= BULK_ENTRIES / divisor))
		submit(s, job);
	return (job);
}

bool
bk_sieve_job_is_running(const struct bk_sieve_job *job)
{
	return (job != NULL && job->searcher != NULL);
}

bool
bk_sieve_job_get(struct bk_sieve_job *job, int64_t entry_id, int64_t last,
    const struct bk_sieve_total *total, struct bk_read_entry *e)
{
	const struct result *r;

	while (job->taken == job->nresults ||
	    job->results[job->taken].header.entry_id < entry_id) {
		if (job->taken < job->nresults)
			job->taken++;
		else if (job->in.batches.len > 0)
			search(job, &job->sieve->own);
		else
			return (false);
	}
	r = &job->results[job->taken];
	e->entry_id = r->header.entry_id;
	e->header = r->header;
	e->time_ms = r->time_ms;
	e->match = r->match;
	e->payload.data =
	    r->len > 0 ? job->payloads.data + r->offset : (const uint8_t *)"";
	e->payload.len = r->len;
	if (r->counts == nullptr)
		return (r->first <= entry_id);
	return (r->first == entry_id && r->header.entry_id <= last &&
	    total != nullptr && total->accept(total->arg, r->counts));
}

void
bk_sieve_job_free(struct bk_sieve_job *job, uint8_t **memory)
{
	if (bk_sieve_job_is_running(job)) {
		job->memory = *memory;
		*memory = NULL;
		atomic_store(&job->abandoned, true);
	} else if (job != NULL) {
		destroy(job);
	}
}
