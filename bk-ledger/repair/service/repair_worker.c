/*
 * repair_worker.c - polls for under-replicated ledgers and repairs them.
 *
 * Each scan checks that automatic repair is enabled, and lists the
 * under-replicated ledgers. It then starts a repair job for each ledger, a
 * limited number at a time. The next scan does not wait for those jobs.
 * A second fiber starts the jobs for the postponed ledgers.
 */
#include "bk-ledger/repair/service/repair_worker.h"

#include "base/backoff.h"
#include "base/xalloc.h"
#include "meta/bookie/admin_cmd.h"
#include "meta/underrep/underrep.h"

#include <assert.h>
#include <stdlib.h>

#define BACKOFF_MIN (10 * BK_SECOND)
#define BACKOFF_MAX (300 * BK_SECOND)
#define BACKOFF_SLOTS 4096

struct job {
	struct repair_worker *worker;
	struct bk_fiber *fiber; /* NULL while the job is idle. */
	int64_t ledger_id;
	bool was_postponed; /* The job continues a postponed repair. */
	bool postpones;     /* See struct ledger_repair_options. */
};

/* The retry schedule of a ledger whose repair failed or was postponed. */
struct backoff {
	int64_t ledger_id;
	int64_t pause, until;
	/* Since when every repair has failed for an unreachable bookie, or
	 * BK_FOREVER. */
	int64_t unreachable_since;
	bool is_postponed;
};

struct repair_worker {
	struct bk_client *c;
	struct repair_worker_options options;
	const struct repair_worker_events *events;
	void *arg;
	struct bk_fiber *fiber, *resumer;
	struct bk_event wake, job_ended, may_resume;
	bool off, is_scanning;
	struct job jobs[2 * REPAIR_WORKER_JOBS_MAX];
	struct backoff failed[BACKOFF_SLOTS];
	size_t nfailed;
	unsigned retries; /* Calls of repair_worker_retry(). */
};

/* The functions below delay the next attempt after a repair has failed. */

static struct backoff *
find_backoff(struct repair_worker *w, int64_t ledger_id)
{
	size_t i;

	for (i = 0; i < w->nfailed; i++)
		if (w->failed[i].ledger_id == ledger_id)
			return (&w->failed[i]);
	return (NULL);
}

/* Allocate the retry schedule for a ledger whose repair failed. If the table is
 * full, reuse the schedule whose retry is due first. */
static struct backoff *
new_backoff(struct repair_worker *w)
{
	struct backoff *first = &w->failed[0];

	assert(w->nfailed <= BACKOFF_SLOTS);
	if (w->nfailed < BACKOFF_SLOTS)
		return (&w->failed[w->nfailed++]);
	for (size_t i = 1; i < w->nfailed; i++)
		if (w->failed[i].until < first->until)
			first = &w->failed[i];
	return (first);
}

static void
update_backoff(struct repair_worker *w, int64_t ledger_id,
    enum bk_status status, bool is_postponed)
{
	struct backoff *f = find_backoff(w, ledger_id);
	int64_t now = bk_now(w->c->env);

	if (status == BK_OK) {
		if (f != NULL)
			*f = w->failed[--w->nfailed];
		return;
	}
	if (f == NULL) {
		f = new_backoff(w);
		*f = (struct backoff){ledger_id, 0, 0, BK_FOREVER, false};
	}
	if ((f->is_postponed = is_postponed))
		return;
	if (status == BK_EHELD) {
		f->until = now + w->options.interval;
		return;
	}
	f->until = now + bk_backoff(&f->pause, BACKOFF_MIN, BACKOFF_MAX);
	if (status != BK_EUNREACHABLE)
		f->unreachable_since = BK_FOREVER;
	else if (f->unreachable_since == BK_FOREVER)
		f->unreachable_since = now;
}

/* Return whether a bookie that does not respond during the next repair of the
 * ledger will still be within the lost-delay. */
static bool
is_within_delay(struct repair_worker *w, int64_t ledger_id)
{
	const struct ledger_repair_options *o = &w->options.replicate;
	const struct backoff *f = find_backoff(w, ledger_id);
	int64_t waited = o->grace;

	if (f != NULL && f->unreachable_since != BK_FOREVER)
		waited += bk_now(w->c->env) - f->unreachable_since;
	return (o->outages != NULL && waited < o->outages->delay);
}

static bool
may_try(struct repair_worker *w, int64_t ledger_id)
{
	const struct backoff *f = find_backoff(w, ledger_id);
	int i;

	for (i = 0; i < 2 * w->options.jobs; i++)
		if (w->jobs[i].fiber != NULL &&
		    w->jobs[i].ledger_id == ledger_id)
			return (false);
	return (
	    f == NULL || (!f->is_postponed && f->until <= bk_now(w->c->env)));
}

/* The functions below start and finish repair jobs. */

static void
on_fragment_repaired(void *arg, int64_t first, int64_t last, const char *from,
    const char *to)
{
	const struct job *j = arg;

	j->worker->events->fragment_repaired(j->worker->arg, j->ledger_id,
	    first, last, from, to);
}

static const struct ledger_repair_events job_events = {
    .fragment_repaired = on_fragment_repaired};

static void
run_job(void *arg)
{
	struct job *j = arg;
	struct repair_worker *w = j->worker;
	struct ledger_repair_options o = w->options.replicate;
	struct ledger_repair_result result = {.entry = -1};
	unsigned retries = w->retries;
	struct bk_node retiring;
	enum bk_status status = bk_retiring_list(w->c->tree, &retiring);

	o.check.avoid = retiring.children;
	o.check.navoid = retiring.nchildren;
	o.keep_unresponsive = is_within_delay(w, j->ledger_id);
	o.lock_wait = 0;
	o.postpones = &j->postpones;
	if (status == BK_OK)
		status = ledger_repair_run(w->c, j->ledger_id, &o, &job_events,
		    j, &result);
	bk_node_fini(&retiring);
	if (bk_fiber_cancelled())
		return;
	/* A retry that was requested during the repair must not wait. */
	if (status == BK_OK || retries == w->retries)
		update_backoff(w, j->ledger_id, status, result.is_postponed);
	else if (result.is_postponed)
		bk_event_signal(&w->wake);
	if (!result.is_postponed)
		w->events->done(w->arg, j->ledger_id, status, &result);
	bk_event_signal(&w->job_ended);
	bk_event_signal(&w->may_resume);
}

static int
count_jobs(const struct repair_worker *w, bool was_postponed)
{
	int n = 0;

	for (int i = 0; i < 2 * w->options.jobs; i++)
		n += w->jobs[i].fiber != NULL &&
		    w->jobs[i].was_postponed == was_postponed;
	return (n);
}

/* Fewer than options.jobs jobs of this kind must be running. */
static enum bk_status
start_job(struct repair_worker *w, int64_t ledger_id, bool was_postponed)
{
	struct job *j = w->jobs;

	assert(count_jobs(w, was_postponed) < w->options.jobs);
	while (j->fiber != NULL)
		j++;
	*j = (struct job){.worker = w,
	    .ledger_id = ledger_id,
	    .was_postponed = was_postponed,
	    .postpones = !was_postponed};
	return (bk_fiber_start(w->c->env, &j->fiber, run_job, j));
}

/* Wait for an idle job, and let it repair the ledger. */
static enum bk_status
start_in_turn(struct repair_worker *w, int64_t ledger_id)
{
	enum bk_status status;

	while (count_jobs(w, false) == w->options.jobs)
		if ((status = bk_event_wait(w->c->env, &w->job_ended,
			 BK_FOREVER)) != BK_OK)
			return (status);
	return (start_job(w, ledger_id, false));
}

static bool
has_idle_job(const struct repair_worker *w)
{
	return (!w->off && !w->is_scanning &&
	    count_jobs(w, false) + count_jobs(w, true) < w->options.jobs);
}

static void
resume_postponed(void *arg)
{
	struct repair_worker *w = arg;

	while (bk_event_wait(w->c->env, &w->may_resume, BK_FOREVER) == BK_OK)
		for (size_t i = 0; i < w->nfailed && has_idle_job(w); i++) {
			struct backoff *f = &w->failed[i];

			if (!f->is_postponed)
				continue;
			/* Without memory for the job, the next scan tries again. */
			f->is_postponed = false;
			(void)start_job(w, f->ledger_id, true);
		}
}

/* Shuffle the ledgers, so that several workers rarely compete for one lock. */
static void
shuffle(struct bk_env *env, int64_t *ids, size_t n)
{
	for (size_t i = n; i > 1; i--) {
		size_t k = (size_t)bk_random_below(env, i);
		int64_t id = ids[k];

		ids[k] = ids[i - 1];
		ids[i - 1] = id;
	}
}

/* Move the ledgers whose repair has failed to the end, so that they delay no other. */
static void
put_failed_last(struct repair_worker *w, int64_t *ids, size_t n)
{
	for (size_t i = 0, fresh = 0; i < n; i++) {
		int64_t id = ids[i];

		if (find_backoff(w, id) != NULL)
			continue;
		ids[i] = ids[fresh];
		ids[fresh++] = id;
	}
}

static enum bk_status
scan(struct repair_worker *w)
{
	struct bk_underrep_switch s;
	enum bk_status status =
	    bk_underrep_switch(w->c->tree, w->options.wall(), &s);
	int64_t *ids;
	size_t n;

	if (status != BK_OK)
		return (status);
	if (s.off != w->off)
		w->events->switched(w->arg, s.off);
	if ((w->off = s.off))
		return (BK_OK);
	status = bk_underrep_list(w->c->tree, &ids, &n);
	shuffle(w->c->env, ids, n);
	put_failed_last(w, ids, n);
	w->is_scanning = true;
	for (size_t i = 0; status == BK_OK && i < n; i++)
		if (may_try(w, ids[i]))
			status = start_in_turn(w, ids[i]);
	w->is_scanning = false;
	bk_event_signal(&w->may_resume);
	free(ids);
	return (status);
}

static void
run_scans(void *arg)
{
	struct repair_worker *w = arg;
	enum bk_status status;

	do {
		if ((status = scan(w)) != BK_OK && status != BK_ECANCELED)
			w->events->failed(w->arg, status);
	} while (bk_event_wait(w->c->env, &w->wake, w->options.interval) !=
	    BK_ECANCELED);
}

void
repair_worker_retry(struct repair_worker *w)
{
	for (size_t i = 0; i < w->nfailed; i++) {
		w->failed[i].until = w->failed[i].pause = 0;
		w->failed[i].is_postponed = false;
	}
	/* A ledger that waits for a slow bookie may now have lost another copy. */
	for (int i = 0; i < 2 * w->options.jobs; i++)
		w->jobs[i].postpones = true;
	w->retries++;
	bk_event_signal(&w->wake);
}

struct repair_worker *
repair_worker_new(struct bk_client *c,
    const struct repair_worker_options *options,
    const struct repair_worker_events *events, void *arg)
{
	struct repair_worker *w = xcalloc(1, sizeof(*w));

	assert(options->jobs > 0 && options->jobs <= REPAIR_WORKER_JOBS_MAX);
	w->c = c;
	w->options = *options;
	w->events = events;
	w->arg = arg;
	if (bk_fiber_start(c->env, &w->fiber, run_scans, w) != BK_OK ||
	    bk_fiber_start(c->env, &w->resumer, resume_postponed, w) != BK_OK) {
		repair_worker_free(w);
		return (NULL);
	}
	return (w);
}

void
repair_worker_free(struct repair_worker *w)
{
	if (w == NULL)
		return;
	bk_fiber_cancel(&w->fiber);
	bk_fiber_cancel(&w->resumer);
	for (int i = 0; i < 2 * w->options.jobs; i++)
		bk_fiber_cancel(&w->jobs[i].fiber);
	free(w);
}
