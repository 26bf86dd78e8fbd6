/* batch_map.c - decides which runs of batches belong to a damaged file. */
#include "bk-ledger/backup/batch_map.h"

#include "bk-ledger/backup/batch_scan.h"

#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

bool
batch_map_is_damage(int error)
{
	return (error == EIO || error == EBADMSG || error == EUCLEAN);
}

static bool
fit_into_one_batch(const struct batch_run *a, const struct batch_run *b)
{
	return (
	    MAX(a->end, b->end) - MIN(a->start, b->start) < (off_t)BATCH_MAX);
}

static bool
is_certain(const struct batch_map *m, const struct batch_run *r)
{
	bool ends_ledger = r->last.id == m->meta->last_entry &&
	    r->last.length == m->meta->length;

	return (r->start == FIRST_BATCH || (r->end == m->end && ends_ledger) ||
	    !fit_into_one_batch(r, r));
}

static bool
is_within(const struct bk_ledger_times *t, int64_t time_ms)
{
	return (time_ms == BK_TIME_UNKNOWN ||
	    (time_ms >= t->min_ms && time_ms <= t->max_ms));
}

/* `earlier` is the last certain run before `r`. */
static bool
fits_ledger(const struct bk_ledger_meta *m, const struct batch_run *earlier,
    const struct batch_run *r)
{
	bool predates_ledger = m->has_ctime && !bk_ledger_has_line_times(m) &&
	    r->last.time_ms != BK_TIME_UNKNOWN && r->last.time_ms < m->ctime_ms;
	struct bk_ledger_times t;

	if (r->last.id > m->last_entry ||
	    (r->last.length > m->length && !bk_lost_length_is_unknown(m)) ||
	    !batch_run_fits_before(earlier, r, m))
		return (false);
	if (bk_ledger_times_get(m, &t))
		return (is_within(&t, r->first.time_ms) &&
		    is_within(&t, r->last.time_ms));
	/* A writer's clock can be set back, so compare with the creation time only if no
	 * certain entry precedes the run. */
	return (earlier->last.id >= 0 || !predates_ledger);
}

/* Drop the runs within damaged batches, and return the number of the others. */
static size_t
drop_contained(struct batch_run *runs, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++)
		if (runs[i].end > runs[i].container_end)
			runs[kept++] = runs[i];
	return (kept);
}

static void
compare_with_certain(const struct batch_map *m, struct batch_run *runs,
    size_t n)
{
	const struct batch_run *earlier = runs, *later = NULL;

	for (struct batch_run *r = runs; r < runs + n; r++)
		if (is_certain(m, r)) {
			r->verdict = RUN_CERTAIN;
			earlier = r;
		} else if (!fits_ledger(m->meta, earlier, r)) {
			r->verdict = RUN_FOREIGN;
		}
	for (struct batch_run *r = runs + n - 1; r > runs; r--)
		if (r->verdict == RUN_CERTAIN)
			later = r;
		else if (later != NULL &&
		    !batch_run_fits_before(r, later, m->meta))
			r->verdict = RUN_FOREIGN;
}

/* Nothing shows which of two plausible runs is foreign if they contradict each other. */
static void
compare_neighbours(const struct batch_map *m, struct batch_run *runs, size_t n)
{
	struct batch_run *previous = NULL;

	for (struct batch_run *r = runs; r < runs + n; r++) {
		if (r->verdict != RUN_PLAUSIBLE)
			continue;
		if (previous != NULL &&
		    !batch_run_fits_before(previous, r, m->meta))
			previous->verdict = r->verdict = RUN_FOREIGN;
		previous = r;
	}
}

/* Suspect the runs that could belong to the same embedded file as a foreign run. */
static void
suspect_relatives(struct batch_run *runs, size_t n, bool is_forward)
{
	const struct batch_run *foreign = NULL;

	for (size_t i = 0; i < n; i++) {
		struct batch_run *r = &runs[is_forward ? i : n - 1 - i];
		bool is_related = foreign != NULL &&
		    fit_into_one_batch(foreign, r) &&
		    (is_forward ? batch_run_may_precede(r - 1, r) :
				  batch_run_may_precede(r, r + 1));

		if (r->verdict == RUN_FOREIGN)
			foreign = r;
		else if (r->verdict != RUN_CERTAIN && is_related)
			r->verdict = RUN_SUSPECT;
		else
			foreign = NULL;
	}
}

static void
keep_own_batches(struct batch_map *m, const struct batch_run *runs, size_t n)
{
	size_t kept = 0, i = 0;

	for (const struct batch_run *r = runs; r < runs + n; r++) {
		bool is_own =
		    r->verdict == RUN_CERTAIN || r->verdict == RUN_PLAUSIBLE;

		for (; i < m->n && m->offsets[i] < r->end; i++)
			if (is_own && m->offsets[i] >= r->start)
				m->offsets[kept++] = m->offsets[i];
	}
	m->n = kept;
}

static int
build(struct batch_map *m, FILE *file)
{
	struct batch_run *runs;
	struct stat st;
	size_t n;
	int result;

	if (fstat(fileno(file), &st) == -1)
		return (-1);
	m->end = st.st_size;
	if ((result = batch_scan(m, file, &runs, &n)) == 0) {
		n = drop_contained(runs, n);
		compare_with_certain(m, runs, n);
		compare_neighbours(m, runs, n);
		suspect_relatives(runs, n, true);
		suspect_relatives(runs, n, false);
		keep_own_batches(m, runs, n);
	}
	free(runs);
	return (result);
}

off_t
batch_map_next(struct batch_map *m, FILE *file, off_t damaged)
{
	if (m->end == 0 && build(m, file) == -1)
		return (-1);
	while (m->passed < m->n && m->offsets[m->passed] <= damaged)
		m->passed++;
	return (m->passed < m->n ? m->offsets[m->passed] : m->end);
}

void
batch_map_fini(struct batch_map *m)
{
	free(m->offsets);
}
