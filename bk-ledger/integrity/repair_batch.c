/*
 * repair_batch.c - runs ledger repairs concurrently and reports their results.
 */
#include "bk-ledger/integrity/repair_batch.h"

#include "bk-ledger/integrity/accept_loss.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "env/fiber.h"
#include "meta/underrep/underrep.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#define EXIT_DATA_LOSS 1 /* Exit status if an entry has no intact replica. */
/* The time between two calls of options->must_stop(), which says whether to
 * abort the repairs. */
#define STOP_INTERVAL (250 * BK_MS)

struct job {
	struct batch *all;
	int64_t ledger_id;
	struct bk_fiber *fiber;
	struct bk_event done;
	enum bk_status status;
	struct ledger_repair_result result;
};

/* The state of one repair_batch_run() call. */
struct batch {
	struct bk_runtime *runtime;
	const struct repair_batch_options *options;
	size_t n;
	/* The ledgers that the first pass has left to the second. */
	int64_t *postponed;
	size_t npostponed;
	size_t unspread; /* Ledgers with result.spread_failed. */
	bool is_first_pass, is_aborted, has_warned;
	/* Array with one element per concurrent repair (options->jobs). */
	struct job *jobs;
	struct bk_progress *progress;
	size_t ended;   /* Ledgers finished, including failures. */
	int64_t copied; /* Bytes copied for the finished ledgers. */
	/* When to ask options->must_stop() again whether to abort the
	 * repairs. */
	int64_t stop_check_at;
};

const char *
repair_process_name(void)
{
	static char text[128];
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	(void)snprintf(text, sizeof(text), "%s" LEDGER_REPAIR_PID "%ld", host,
	    (long)getpid());
	return (text);
}

static void
on_fragment_repaired(void *arg, int64_t first, int64_t last, const char *from,
    const char *to)
{
	const struct job *j = arg;

	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 " entries %" PRId64 "-%" PRId64 ": "
		    "replicas of bookie %s copied to %s",
		    j->ledger_id, first, last, from, to);
}

static void
on_raised(void *arg, int from, int to)
{
	const struct job *j = arg;

	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO,
		    "ledger %" PRId64 ": raised from %d to %d copies",
		    j->ledger_id, from, to);
}

static void
on_lost(void *arg, int64_t first, int64_t last)
{
	const struct job *j = arg;

	*j->all->options->gave_up = true;
	bk_progress_hide(j->all->progress);
	(void)printf("%" PRId64 "\t%" PRId64 "-%" PRId64 "\tlost\n",
	    j->ledger_id, first, last);
}

static void
on_waiting(void *arg, enum bk_status why)
{
	const struct job *j = arg;

	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO, "ledger %" PRId64 ": repair postponed: %s",
		    j->ledger_id,
		    why == BK_EHELD ? "another process is repairing it" :
				      bk_status_text(why));
}

static const struct ledger_repair_events events = {
    .fragment_repaired = on_fragment_repaired,
    .raised = on_raised,
    .lost = on_lost,
    .waiting = on_waiting,
};

static void
run_job(void *arg)
{
	struct job *j = arg;
	struct batch *m = j->all;

	j->status = ledger_repair_run(&m->runtime->client, j->ledger_id,
	    &m->options->replicate, &events, j, &j->result);
	m->ended += !j->result.is_postponed;
	m->copied += j->result.bytes;
	bk_event_signal(&j->done);
}

static int
report_locked(struct bk_runtime *s, const struct job *j)
{
	char owner[BK_OWNER_MAX];

	(void)bk_underrep_lock_owner(&s->tree, j->ledger_id, owner);
	bk_log(BK_LOG_ERROR,
	    "ledger %" PRId64
	    ": already being repaired by %s; try again when that repair has "
	    "finished",
	    j->ledger_id, owner[0] != '\0' ? owner : "another process");
	return (EX_TEMPFAIL);
}

static int
report_unraised(const struct job *j)
{
	int copies = j->all->options->replicate.copies;

	if (j->status == BK_ENOTCLOSED)
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": cannot add copies while it is open; "
		    "run this command again when its writer has finished, or "
		    "after: bk-ledger recover %" PRId64,
		    j->ledger_id, j->ledger_id);
	else
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": too few bookies are writable and have "
		    "disk space for %d copies; free space or start another "
		    "bookie",
		    j->ledger_id, copies);
	return (j->status == BK_ENOTCLOSED ? EX_TEMPFAIL : EX_UNAVAILABLE);
}

static int
report_unsearched(const struct job *j)
{
	bk_log(BK_LOG_ERROR,
	    "ledger %" PRId64 " entry %" PRId64
	    ": no intact replica was found, but "
	    "bookie %s could not be searched; restart or stop that bookie, and run "
	    "this command again",
	    j->ledger_id, j->result.entry, j->result.unsearched);
	return (EX_TEMPFAIL);
}

static int
report_failure(struct bk_runtime *s, const struct job *j)
{
	enum bk_status status = j->status;
	const struct ledger_repair_result *r = &j->result;

	if (r->refusal.status != BK_OK)
		return (report_refusal(s, j->ledger_id, &r->refusal));
	if (r->entry >= 0 && r->unsearched[0] != '\0')
		return (report_unsearched(j));
	if (r->raise_failed &&
	    (status == BK_ENOTCLOSED || status == BK_ENOTENOUGH ||
		r->lacks_space))
		return (report_unraised(j));
	switch (status) {
	case BK_EHELD:
		return (report_locked(s, j));
	case BK_ENOTENOUGH:
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": not enough bookies: no spare "
		    "bookie can take the missing replicas; start the "
		    "missing bookie, or another",
		    j->ledger_id);
		return (EX_UNAVAILABLE);
	case BK_ENOSPACE:
		if (!r->lacks_space)
			break;
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 ": no bookie has disk space for the "
		    "missing replicas; free space or start another bookie",
		    j->ledger_id);
		return (EX_UNAVAILABLE);
	case BK_ENOENTRY:
	case BK_ENOLEDGER:
	case BK_EDIGEST:
	case BK_EIO:
	case BK_EUNKNOWNSTATE:
		if (r->entry < 0)
			break;
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 " entry %" PRId64 ": no running bookie "
		    "has an intact replica; start the other bookies, or "
		    "accept the loss with: bk-ledger recover "
		    "--lose-entries %" PRId64,
		    j->ledger_id, r->entry, j->ledger_id);
		return (EXIT_DATA_LOSS);
	case BK_EUNREACHABLE:
	case BK_ETIMEOUT:
		if (r->entry < 0)
			break;
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64 " entry %" PRId64 ": the bookies that "
		    "may have it are unreachable; start them, or accept "
		    "the loss with: bk-ledger recover --lose-entries "
		    "%" PRId64,
		    j->ledger_id, r->entry, j->ledger_id);
		return (EX_TEMPFAIL);
	case BK_EUNDECIDED:
		if (!r->end_is_unknown)
			break;
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64
		    ": its remaining entries were copied, but "
		    "too many bookies lost data to tell whether it had more; "
		    "keep these entries and accept that with: bk-ledger recover "
		    "--lose-entries %" PRId64,
		    j->ledger_id, j->ledger_id);
		return (EXIT_DATA_LOSS);
	case BK_ENOTCLOSED:
		bk_log(BK_LOG_ERROR,
		    "ledger %" PRId64
		    ": a bookie does not store the new entries of its running writer; "
		    "run this command again when the writer has finished",
		    j->ledger_id);
		return (bk_status_exit(status));
	default:
		break;
	}
	if (r->bookie[0] != '\0')
		return (bk_runtime_fail(status, "ledger %" PRId64 ": bookie %s",
		    j->ledger_id, r->bookie));
	return (bk_runtime_fail(status, "ledger %" PRId64, j->ledger_id));
}

static void
start_job(struct batch *m, struct job *j, int64_t ledger_id)
{
	*j = (struct job){
	    .all = m,
	    .ledger_id = ledger_id,
	};
	j->status = bk_fiber_start(m->runtime->env, &j->fiber, run_job, j);
	if (j->status != BK_OK)
		bk_event_signal(&j->done);
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct batch *m = arg;
	int64_t bytes = m->copied, more;

	now->n = m->ended;
	now->total = m->n;
	for (int i = 0; i < m->options->jobs; i++)
		if (m->jobs[i].result.running != NULL) {
			now->part +=
			    ledger_repair_progress(m->jobs[i].result.running,
				&more);
			bytes += more;
		}
	now->bytes = (uint64_t)bytes;
}

/* Wait for the repair of one ledger to end. Return false if all remaining
 * repairs must be aborted. */
static bool
await_job(struct batch *m, struct job *j)
{
	const struct repair_batch_options *o = m->options;
	enum bk_status status;

	do {
		if (o->must_stop != NULL &&
		    bk_clock_now() >= m->stop_check_at) {
			if (o->must_stop(o->arg))
				return (false);
			m->stop_check_at = bk_clock_now() + STOP_INTERVAL;
		}
		status =
		    bk_event_wait(m->runtime->env, &j->done, STOP_INTERVAL);
	} while (status == BK_ETIMEOUT);
	return (status == BK_OK);
}

static void
warn_of_unsampled(struct batch *m, const struct job *j)
{
	if (j->result.unsampled[0] == '\0' || m->has_warned ||
	    m->options->replicate.ignores_slow)
		return;
	m->has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "bookie %s responds slowly, so only its lists of entries are checked; to "
	    "read its copies too, run: bk-ledger replicate --deep",
	    j->result.unsampled);
}

/* Repair the ledgers, options->jobs at a time, and report the results in order. */
static int
run_jobs(struct batch *m, const int64_t *ids, size_t n)
{
	size_t njobs = (size_t)m->options->jobs, begun = 0;
	int code = EX_OK;

	for (size_t i = 0; i < n; i++) {
		struct job *j = &m->jobs[i % njobs];

		while (begun < n && begun < i + njobs) {
			start_job(m, &m->jobs[begun % njobs], ids[begun]);
			begun++;
		}
		if (!await_job(m, j)) {
			for (size_t k = 0; k < njobs; k++)
				bk_fiber_cancel(&m->jobs[k].fiber);
			m->is_aborted = true;
			return (EX_TEMPFAIL);
		}
		warn_of_unsampled(m, j);
		m->unspread += j->result.spread_failed;
		if (j->result.is_postponed)
			m->postponed[m->npostponed++] = j->ledger_id;
		else if (j->status != BK_OK)
			code = report_failure(m->runtime, j);
	}
	return (code);
}

static int
run_passes(struct batch *m, const int64_t *ids)
{
	int code = run_jobs(m, ids, m->n), later;

	if (m->is_aborted)
		return (code);
	m->is_first_pass = false;
	later = run_jobs(m, m->postponed, m->npostponed);
	if (m->unspread > 0)
		bk_log(BK_LOG_WARNING,
		    "%zu ledger(s) still depend on one machine: they are open, or "
		    "too few bookies on other machines are writable and have space",
		    m->unspread);
	return (later != EX_OK ? later : code);
}

int
repair_batch_run(struct bk_runtime *s, const int64_t *ids, size_t n,
    const struct repair_batch_options *options)
{
	struct repair_batch_options o = *options;
	struct batch m = {.runtime = s,
	    .options = &o,
	    .n = n,
	    .is_first_pass = true};
	const struct bk_progress_work work = {
	    .target = o.target,
	    .what = "ledgers repaired",
	    .look = get_progress,
	    .arg = &m,
	};
	enum bk_status status = bk_underrep_open(&s->tree);
	struct delays *delays = delays_new(&s->client, NULL);
	int code;

	m.jobs = xcalloc((size_t)o.jobs, sizeof(*m.jobs));
	m.postponed = xcalloc(n + 1, sizeof(*m.postponed));
	o.replicate.who = repair_process_name();
	/* Before entries are given up, every bookie must be asked. */
	if (!o.replicate.lose) {
		o.replicate.check.delays = delays;
		o.replicate.postpones = &m.is_first_pass;
	}
	if (status == BK_OK) {
		m.progress = xnonnull(bk_progress_new(s->loop, &work));
		code = run_passes(&m, ids);
		bk_progress_free(m.progress);
	} else {
		code = bk_runtime_fail(status,
		    "cannot access the list of under-replicated ledgers");
	}
	delays_free(delays);
	free(m.postponed);
	free(m.jobs);
	return (code);
}
