/* timeline.c - the spans of the clocks that date data, and the ages of dates. */
#include "client/clock/timeline.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct bk_timeline *
bk_timeline_copy(const struct bk_timeline *t)
{
	size_t used =
	    offsetof(struct bk_timeline, spans) + t->n * sizeof(t->spans[0]);
	struct bk_timeline *copy = malloc(used + sizeof(t->spans[0]));

	if (copy != NULL)
		memcpy(copy, t, used);
	return (copy);
}

static void
remove_span(struct bk_timeline *t, size_t i)
{
	t->n--;
	memmove(&t->spans[i], &t->spans[i + 1],
	    (t->n - i) * sizeof(t->spans[0]));
}

static struct bk_span
merged(const struct bk_span *a, const struct bk_span *b)
{
	return ((struct bk_span){.kind = a->kind,
	    .from_ms = MIN(a->from_ms, b->from_ms),
	    .to_ms = MAX(a->to_ms, b->to_ms),
	    .offset_ms = MIN(a->offset_ms, b->offset_ms),
	    .began_ms = MIN(a->began_ms, b->began_ms),
	    .ended_ms = MAX(a->ended_ms, b->ended_ms)});
}

/* Return the share of its age that data of the moment `began_ms` loses if it is
 * moved to the end of `s`. The present moment is `moment_ms`. */
static double
loss(int64_t began_ms, const struct bk_span *s, int64_t moment_ms)
{
	return ((double)(s->ended_ms - began_ms) /
	    (double)MAX(moment_ms - s->ended_ms, 1));
}

/* Return the earliest moment whose data a merge of `a` with the later span `b`
 * affects. That includes the spans whose dates lie between the two. */
static int64_t
first_affected(const struct bk_timeline *t, const struct bk_span *a,
    const struct bk_span *b)
{
	const struct bk_span *upper = a->from_ms > b->from_ms ? a : b;
	int64_t began_ms = MIN(a->began_ms, b->began_ms);
	int64_t low_ms = MIN(a->to_ms, b->to_ms);

	for (const struct bk_span *s = t->spans; s < b; s++) {
		int64_t date_ms = MAX(s->from_ms, low_ms),
			moment_ms = s->began_ms;

		if (date_ms >= MIN(s->to_ms, upper->from_ms))
			continue;
		/* A span of the store already limits the age of lower dates. */
		if (upper->kind == BK_SPAN_STORE)
			moment_ms = MAX(moment_ms, date_ms - upper->offset_ms);
		began_ms = MIN(began_ms, moment_ms);
	}
	return (began_ms);
}

/* The loss is relative to the age, so limits of all lengths stay equally exact. */
static void
merge_cheapest(struct bk_timeline *t, int64_t moment_ms)
{
	size_t older = 0, newer = 1;
	double least = DBL_MAX;

	for (size_t j = 1; j < t->n; j++)
		for (size_t i = j; i-- > 0;) {
			const struct bk_span *a = &t->spans[i];
			const struct bk_span *b = &t->spans[j];
			double cost;

			if (a->kind != b->kind ||
			    loss(a->began_ms, b, moment_ms) >= least ||
			    (cost = loss(first_affected(t, a, b), b,
				 moment_ms)) >= least)
				continue;
			least = cost;
			older = i;
			newer = j;
		}
	t->spans[newer].began_ms =
	    first_affected(t, &t->spans[older], &t->spans[newer]);
	t->spans[newer] = merged(&t->spans[older], &t->spans[newer]);
	remove_span(t, older);
}

void
bk_timeline_add(struct bk_timeline *t, int64_t now_ms, struct bk_span span)
{
	size_t i = t->n++;

	for (; i > 0 && t->spans[i - 1].ended_ms > span.ended_ms; i--)
		t->spans[i] = t->spans[i - 1];
	t->spans[i] = span;
	if (t->n > BK_SPANS_MAX)
		merge_cheapest(t, now_ms - t->offset_ms);
}

/* Return the span since the last jump, as it is at the date `now_ms`. */
static struct bk_span
current_span(const struct bk_timeline *t, int64_t now_ms)
{
	return ((struct bk_span){.kind = BK_SPAN_STORE,
	    .from_ms = t->from_ms,
	    .to_ms = now_ms + BK_CLOCK_MARGIN_MS,
	    .offset_ms = t->offset_ms,
	    .began_ms = t->from_ms - t->offset_ms,
	    .ended_ms = now_ms - t->offset_ms});
}

void
bk_timeline_step(struct bk_timeline *t, struct bk_clock_step step)
{
	struct bk_span old = current_span(t, step.before_ms);

	old.to_ms += step.unseen_ms;
	old.ended_ms += step.passed_ms;
	t->from_ms = step.after_ms - step.unseen_ms - BK_CLOCK_MARGIN_MS;
	t->offset_ms = step.after_ms - old.ended_ms;
	bk_timeline_add(t, step.after_ms, old);
}

/* Return whether `span` is a newer record of the clock that `old` describes. The
 * offset of a shard's clock falls when its machine is suspended. */
static bool
continues(const struct bk_span *span, const struct bk_span *old)
{
	return (old->kind == BK_SPAN_HUB && old->from_ms <= span->to_ms &&
	    span->from_ms <= old->to_ms &&
	    (llabs(span->offset_ms - old->offset_ms) <= BK_CLOCK_TOLERANCE_MS ||
		(span->from_ms == old->from_ms && span->to_ms >= old->to_ms &&
		    span->offset_ms < old->offset_ms)));
}

void
bk_timeline_add_hub(struct bk_timeline *t, int64_t now_ms, int64_t from_ms,
    int64_t to_ms)
{
	int64_t moment_ms = now_ms - t->offset_ms;
	struct bk_span span = {.kind = BK_SPAN_HUB,
	    .from_ms = from_ms,
	    .to_ms = to_ms + BK_CLOCK_MARGIN_MS,
	    .offset_ms = to_ms - moment_ms,
	    .began_ms = moment_ms - (to_ms - from_ms),
	    .ended_ms = moment_ms + BK_CLOCK_MARGIN_MS};

	for (size_t i = t->n; i-- > 0;)
		if (continues(&span, &t->spans[i])) {
			span = merged(&span, &t->spans[i]);
			remove_span(t, i);
		}
	bk_timeline_add(t, now_ms, span);
}

void
bk_timeline_add_found(struct bk_timeline *t, int64_t now_ms, int64_t from_ms,
    int64_t to_ms)
{
	int64_t moment_ms = now_ms - t->offset_ms;

	/* The data may have any age, so it must not hold back later data. */
	bk_timeline_add(t, now_ms,
	    (struct bk_span){.kind = BK_SPAN_FOUND,
		.from_ms = from_ms,
		.to_ms = to_ms,
		.offset_ms = from_ms - moment_ms,
		.began_ms = moment_ms - to_ms,
		.ended_ms = moment_ms});
}

static int64_t
latest_moment(const struct bk_span *s, int64_t date_ms)
{
	return (MIN(date_ms - s->offset_ms, s->ended_ms));
}

struct bk_age
bk_timeline_age(const struct bk_timeline *t, int64_t now_ms, int64_t date_ms,
    bool by_hub)
{
	const struct bk_span current = current_span(t, now_ms),
			     *next = &current;
	int64_t latest = INT64_MIN, earliest = INT64_MAX;

	date_ms = MAX(date_ms, 0);
	for (size_t i = 0; i <= t->n; i++) {
		const struct bk_span *s = i < t->n ? &t->spans[i] : &current;

		if (date_ms > s->to_ms || (s->kind == BK_SPAN_HUB && !by_hub) ||
		    (s->kind != BK_SPAN_STORE && date_ms < s->from_ms))
			continue;
		/* Even a span that starts after the date limits its age. A step
		 * back may have corrected a jump that was never noticed. */
		latest = MAX(latest, latest_moment(s, date_ms));
		if (date_ms >= s->from_ms)
			earliest =
			    MIN(earliest, s->began_ms + (date_ms - s->from_ms));
		else if (s->from_ms < next->from_ms)
			next = s;
	}
	if (earliest == INT64_MAX && date_ms > current.to_ms)
		return ((struct bk_age){0, BK_AGE_UNKNOWN});
	/* A date that the clock skipped counts from the end of that jump. */
	if (earliest == INT64_MAX)
		latest = MAX(latest,
		    latest_moment(next, next->from_ms + BK_CLOCK_MARGIN_MS));
	return ((struct bk_age){current.ended_ms - latest,
	    current.ended_ms - MIN(earliest, latest)});
}

struct bk_age
bk_age_limit(struct bk_age age, int64_t date_ms, int64_t now_ms,
    int64_t local_ms)
{
	if (date_ms <= now_ms)
		age.least_ms = MIN(age.least_ms, local_ms - MAX(date_ms, 0));
	else
		age.least_ms -= now_ms - local_ms;
	return (age);
}

int64_t
bk_timeline_jumped(const struct bk_timeline *t, int64_t now_ms,
    int64_t period_ms)
{
	for (const struct bk_span *s = t->spans; s < t->spans + t->n; s++) {
		int64_t size_ms = t->offset_ms - s->offset_ms;

		if (s->kind == BK_SPAN_STORE &&
		    now_ms - t->offset_ms - s->ended_ms < period_ms)
			return (size_ms > BK_CLOCK_TOLERANCE_MS ? size_ms : 0);
	}
	return (0);
}

bool
bk_timeline_was_set_back(const struct bk_timeline *t, int64_t from_ms,
    int64_t to_ms)
{
	for (const struct bk_span *s = t->spans; s < t->spans + t->n; s++) {
		int64_t last_ms = s->ended_ms + s->offset_ms;

		if (s->kind == BK_SPAN_STORE && s->offset_ms > t->offset_ms &&
		    last_ms > from_ms && last_ms <= to_ms)
			return (true);
	}
	return (false);
}
