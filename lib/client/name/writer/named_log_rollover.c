/*
 * named_log_rollover.c - decides when the writer of a named log starts a new
 * ledger.
 *
 * A limit that the user set starts a rollover at once. An automatic rollover
 * must not stop a writer that could continue in its open ledger. It is
 * therefore postponed until the metadata store responds and enough bookies are
 * writable.
 *
 * The age limit applies only to a ledger that has entries. A writer that
 * becomes idle therefore rolls over once more and then stays on the empty
 * ledger. Retention uses that ledger's creation time to tell when the earlier
 * entries expire.
 *
 * Timestamps never decrease within a ledger, unless it is lagged. If the clock is set
 * back, an automatic rollover therefore lets later entries have the right time.
 */
#include "client/name/writer/named_log_writer_impl.h"

#include "client/core/placement.h"
#include "client/ledger/parked.h"

#include <assert.h>
#include <sys/param.h>

/* Before an automatic rollover, the writer checks that the metadata store
 * responds. Adds are blocked for at most this long during the check. If they
 * were not blocked, a fast writer would far exceed the size limit before the
 * check ended. */
#define PROBE_WAIT BK_SECOND
/* Interval between attempts to start a postponed rollover. */
#define POSTPONE_DELAY BK_SECOND
/* A clock that is set back by at most this much causes no rollover. */
#define CLOCK_STEP_MS 1000
/* A lagged ledger allows this multiple of the observed lag, and at least the minimum. */
#define LAG_FACTOR 4
#define LAG_MIN_MS 60000
/* A ledger with fewer entries does not show that the disorder has decreased. */
#define LAG_SAMPLE 1000

static bool
is_full(const struct bk_roll_meter *m)
{
	return (m->limit.bytes > 0 && m->bytes >= m->limit.bytes);
}

/* Return the time until the age limit is reached, or INT64_MAX if there is no
 * limit. */
static int64_t
time_left(const struct bk_roll_meter *m, int64_t now)
{
	int64_t age = m->small_age > 0 && m->bytes < BK_PARKED_LARGE ?
	    m->small_age :
	    m->limit.age;

	return (age > 0 ? age - (now - m->began) : INT64_MAX);
}

static bool
is_due(const struct bk_roll_meter *m, int64_t now)
{
	return (m->entries > 0 && (is_full(m) || time_left(m, now) <= 0));
}

static bool
is_clock_set_back(const struct bk_named_log_writer *w)
{
	return (bk_writer_clock_lag(w->writer) > CLOCK_STEP_MS);
}

/* Return whether the ledger has the single copy of a cluster with one bookie,
 * although the next ledger would have more. A byte stream is not split for that. */
static bool
has_too_few_copies(const struct bk_named_log_writer *w)
{
	bool is_embedded =
	    w->client->embedded || w->client->tree->meta->serves_embedded;
	struct bk_ledger_params p;

	if (!is_embedded || w->params.stream ||
	    bk_writer_meta(w->writer, NULL)->write_quorum != 1)
		return (false);
	p = bk_named_log_ledger_params(&w->params, &w->settings, w->client);
	return (p.write_quorum > 1 &&
	    bk_placement_check_writable(w->client,
		bk_ledger_params_needed(&p)) == BK_OK);
}

static bool
is_automatic_due(const struct bk_named_log_writer *w, int64_t now)
{
	return (w->wants_roll || is_due(&w->ledger, now) ||
	    is_clock_set_back(w) || has_too_few_copies(w) ||
	    w->settings.roll_requested == BK_ROLL_FOR_REPAIR);
}

static void
restart(struct bk_roll_meter *m, int64_t now)
{
	m->began = now;
	m->entries = m->bytes = 0;
}

static void
set_age_timer(struct bk_named_log_writer *w, int64_t now)
{
	int64_t delay = MIN(time_left(&w->run, now),
	    w->postponed ? POSTPONE_DELAY : time_left(&w->ledger, now));

	if (delay != INT64_MAX)
		bk_named_log_set_timer(w, MAX(delay, 0));
}

/* Return whether to close the ledger although no new one can follow. An open
 * ledger never expires, so it could keep full disks full. Closing it costs
 * nothing if the bookies are running but too few accept entries. */
static bool
blocks_expiry(const struct bk_named_log_writer *w)
{
	const struct bk_ledger_meta *m = bk_writer_meta(w->writer, NULL);
	const struct bk_candidates *c = &w->client->candidates;
	char *const *bookies = m->fragments[m->nfragments - 1].bookies;

	if (w->settings.keep_age_ms == 0 || w->params.stream ||
	    bk_writer_lac(w->writer) != bk_writer_pushed(w->writer) ||
	    bk_placement_check_writable(w->client, m->ack_quorum) == BK_OK)
		return (false);
	for (int i = 0; i < m->ensemble_size; i++)
		if (!c->known(c->arg, bookies[i]))
			return (false);
	return (true);
}

static bool
may_roll(struct bk_named_log_writer *w)
{
	return (bk_named_log_choose_quorum(w) || blocks_expiry(w));
}

static void
run_probe(void *arg)
{
	struct bk_named_log_writer *w = arg;
	const struct bk_tree *tree = w->client->tree;
	enum bk_status status = bk_node_sync(tree->meta, tree->root);

	if (!bk_named_log_has_ledger(w))
		return;
	if (status == BK_OK && is_automatic_due(w, bk_now(w->client->env)) &&
	    may_roll(w))
		bk_named_log_next_ledger(w, ROLL_AUTOMATIC);
	else if (w->step == PROBING)
		bk_named_log_set_timer(w, 0);
}

/* Check that the metadata store responds, and start an automatic rollover if it
 * does. Adds are blocked during the first check, but not during the later
 * checks of a postponed rollover. */
static void
probe(struct bk_named_log_writer *w)
{
	bool possible = w->prober == NULL && may_roll(w) &&
	    bk_fiber_start(w->client->env, &w->prober, run_probe, w) == BK_OK;

	assert(w->step == WRITING);
	if (possible && !w->postponed) {
		w->step = PROBING;
		bk_named_log_set_timer(w, PROBE_WAIT);
	} else {
		w->postponed = true;
		set_age_timer(w, bk_now(w->client->env));
	}
}

/* Handle an age limit that has passed while the ledger is empty: restart the
 * age measurement instead of starting a new ledger. Also delete expired
 * ledgers. They are normally deleted when a new ledger starts, and an idle
 * writer starts none. */
static void
continue_idle(struct bk_named_log_writer *w, int64_t now)
{
	bool run_passed = time_left(&w->run, now) <= 0;
	bool ledger_passed = time_left(&w->ledger, now) <= 0;

	if (run_passed)
		restart(&w->run, now);
	if (ledger_passed)
		restart(&w->ledger, now);
	if ((run_passed || ledger_passed) && w->settings.keep_age_ms > 0 &&
	    w->settings.count - w->settings.first > 1)
		bk_named_log_trim(w);
}

static void
check_limits(struct bk_named_log_writer *w)
{
	int64_t now = bk_now(w->client->env);

	if (is_due(&w->run, now)) {
		bk_named_log_next_ledger(w, ROLL_SETTING);
	} else if (is_automatic_due(w, now)) {
		probe(w);
	} else {
		w->postponed = false;
		continue_idle(w, now);
		set_age_timer(w, now);
	}
}

void
bk_named_log_on_timer(void *arg)
{
	struct bk_named_log_writer *w = arg;

	if (w->step == WRITING) {
		check_limits(w);
	} else if (w->step == PROBING) {
		w->step = WRITING;
		w->postponed = true;
		w->add_waits = false;
		set_age_timer(w, bk_now(w->client->env));
		w->events.writable(w->arg);
	} else if ((w->step == ROLLING && w->roller == NULL) ||
	    (w->step == PAUSED && !w->closing)) {
		bk_named_log_next_ledger(w, w->cause);
	}
}

static void
count(struct bk_named_log_writer *w, size_t entries, size_t bytes)
{
	/* The age limit is shorter from this size on. */
	if (w->ledger.small_age > 0 && w->ledger.bytes < BK_PARKED_LARGE &&
	    w->ledger.bytes + (int64_t)bytes >= BK_PARKED_LARGE)
		bk_named_log_set_timer(w, 0);
	w->ledger.entries += (int64_t)entries;
	w->ledger.bytes += (int64_t)bytes;
	w->run.entries += (int64_t)entries;
	w->run.bytes += (int64_t)bytes;
}

/* Cap *bytes, the amount that the caller may add, so that the total in `m`
 * stays below its size limit. Do nothing if there is no limit or it has already
 * been reached. */
static void
stay_below_limit(const struct bk_roll_meter *m, size_t *bytes)
{
	if (m->limit.bytes > m->bytes)
		*bytes =
		    MIN(*bytes, bk_clamp_size(m->limit.bytes - m->bytes - 1));
}

void
bk_named_log_writer_extend(struct bk_named_log_writer *w,
    struct bk_payloads *more)
{
	if (w->step != WRITING || is_full(&w->run) ||
	    (is_full(&w->ledger) && !w->postponed)) {
		more->count = more->bytes = 0;
		return;
	}
	stay_below_limit(&w->run, &more->bytes);
	stay_below_limit(&w->ledger, &more->bytes);
	bk_writer_extend(w->writer, more);
	count(w, more->count, more->bytes);
}

int64_t
bk_named_log_choose_lag(const struct bk_named_log_writer *w)
{
	const struct bk_ledger_meta *m = &w->previous;
	struct bk_ledger_times t;

	if (!w->params.allows_lag)
		return (0);
	if (w->needed_lag_ms > 0)
		return (MAX(LAG_FACTOR * w->needed_lag_ms, LAG_MIN_MS));
	if (!w->has_previous || !bk_ledger_is_lagged(m))
		return (0);
	if (!bk_ledger_times_get(m, &t) || m->last_entry < LAG_SAMPLE)
		return (bk_ledger_declared_lag(m));
	return (MAX(LAG_FACTOR * bk_ledger_lag(m), LAG_MIN_MS));
}

void
bk_named_log_writer_begin_input(struct bk_named_log_writer *w, int64_t time_ms)
{
	if (w->step == WRITING && bk_writer_lag_of(w->writer, time_ms) > 0)
		bk_named_log_next_ledger(w, ROLL_AUTOMATIC);
}

void
bk_named_log_check_clock(struct bk_named_log_writer *w)
{
	if (w->step == WRITING && !w->postponed && is_clock_set_back(w))
		probe(w);
}

void
bk_named_log_count_entry(struct bk_named_log_writer *w, size_t len)
{
	count(w, 1, len);
	if (is_full(&w->run))
		bk_named_log_next_ledger(w, ROLL_SETTING);
	else if (is_full(&w->ledger) && !w->postponed)
		probe(w);
}

void
bk_named_log_reset_meters(struct bk_named_log_writer *w)
{
	int64_t now = bk_now(w->client->env);
	int64_t began = w->step == OPENING ? now - w->claimed_age : now;

	restart(&w->ledger, began);
	if (!bk_named_log_continues_run(w) || w->step == OPENING)
		restart(&w->run, began);
	/* A claimed ledger already has entries. */
	count(w, bk_clamp_size(bk_writer_lac(w->writer) + 1),
	    bk_clamp_size(bk_writer_length(w->writer)));
	if (!bk_named_log_continues_run(w))
		w->run_position = w->settings.count - 1;
	w->postponed = w->wants_roll = false;
	w->needed_lag_ms = 0;
	set_age_timer(w, now);
}

void
bk_named_log_use_settings(void *arg, const struct bk_chain *settings)
{
	struct bk_named_log_writer *w = arg;
	bool gains_age_limit =
	    w->settings.keep_age_ms == 0 && settings->keep_age_ms > 0;

	w->settings = *settings;
	/* Apply the user's rollover limits, except to a byte stream that is
	 * already being written. A new limit would split the stream into
	 * ledgers that retention deletes separately, and the stream could lose
	 * its start. */
	if (!w->params.stream || w->step == OPENING)
		w->run.limit = bk_named_log_user_limit(&w->params, settings);
	w->ledger.limit = bk_named_log_automatic_limit(&w->params, settings,
	    w->writer != NULL ? bk_writer_space(w->writer) : INT64_MAX);
	w->ledger.small_age = 0;
	if (bk_named_log_reuses(w) && w->ledger.limit.age > 0)
		w->ledger.small_age = BK_MS *
		    bk_parked_age_limit(
			&(struct bk_chain){
			    .keep_age_ms = settings->keep_age_ms},
			0);
	/* A paused writer's last ledger can only expire once it has a successor. */
	if (w->step == WRITING || (w->step == PAUSED && gains_age_limit))
		bk_named_log_set_timer(w, 0);
}

void
bk_named_log_writer_roll(struct bk_named_log_writer *w)
{
	w->outdated = true;
	if (bk_named_log_has_ledger(w))
		bk_named_log_next_ledger(w, ROLL_REQUEST);
}

void
bk_named_log_writer_roll_when_possible(struct bk_named_log_writer *w)
{
	w->wants_roll = true;
	if (w->step == WRITING)
		bk_named_log_set_timer(w, 0);
}
