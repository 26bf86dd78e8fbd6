/* clock_history.c - the jumps of the store's clock, and their stored form. */
#include "client/name/clock_history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Two clocks may differ by TOLERANCE_MS, and drift by one part in DRIFT. */
#define TOLERANCE_MS 2000
#define DRIFT 1000
/* The time between the readings of one machine. */
#define INTERVAL_MS 60000
/* No stored number is larger, so that sums of them cannot overflow. */
#define NUMBER_MAX (INT64_C(1) << 56)

/* Return the index of the reading's machine, or h->nwitnesses. */
static size_t
find_witness(const struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	size_t i = 0;

	while (i < h->nwitnesses &&
	    (h->witnesses[i].boot != r->boot ||
		h->witnesses[i].time_namespace != r->time_namespace ||
		h->witnesses[i].uptime_ms > r->ended_ms))
		i++;
	return (i);
}

static void
remove_witness(struct bk_clock_history *h, size_t i)
{
	h->nwitnesses--;
	memmove(&h->witnesses[i], &h->witnesses[i + 1],
	    (h->nwitnesses - i) * sizeof(h->witnesses[0]));
}

/* If the list is full, merge its two oldest jumps, which only delays expiry. */
static void
push_jump(struct bk_clock_jumps *j, struct bk_clock_jump jump)
{
	if (j->n == BK_CLOCK_JUMPS_MAX) {
		j->list[1].size_ms =
		    MIN(j->list[1].size_ms + j->list[0].size_ms, NUMBER_MAX);
		memmove(j->list, j->list + 1, --j->n * sizeof(j->list[0]));
	}
	j->list[j->n++] = jump;
}

/* A step backwards undoes the latest forward jumps. */
static void
step_back(struct bk_clock_jumps *j, int64_t size_ms)
{
	while (j->n > 0 && j->list[j->n - 1].size_ms <= size_ms + TOLERANCE_MS)
		size_ms -= j->list[--j->n].size_ms;
	if (j->n > 0 && size_ms > 0) {
		j->list[j->n - 1].size_ms -= size_ms;
		j->list[j->n - 1].at_ms =
		    MAX(j->list[j->n - 1].at_ms - size_ms, 0);
	}
}

/* A step backwards to `now_ms` also reduces the lags that were measured while the
 * clock was ahead. */
static void
reduce_lags(struct bk_clock_history *h, int64_t now_ms, int64_t size_ms)
{
	size_t n = h->nlags;

	h->nlags = 0;
	for (size_t i = 0; i < n; i++) {
		struct bk_clock_jump lag = h->lags[i];

		if (lag.at_ms > now_ms + BK_CLOCK_LAG_LASTS_MS) {
			lag.at_ms = now_ms + BK_CLOCK_LAG_LASTS_MS;
			lag.size_ms -= size_ms;
		}
		if (lag.size_ms > TOLERANCE_MS)
			bk_clock_history_add_lag(h, lag);
	}
}

static void
keep_gap_as_jump(struct bk_clock_jumps *j)
{
	if (j->gap.size_ms > 0)
		push_jump(j, j->gap);
	j->gap = (struct bk_clock_jump){0};
}

/* Return how far the store's clock has jumped since the reading `w`, or 0. */
static int64_t
measure_jump(const struct bk_clock_witness *w, const struct bk_clock_reading *r)
{
	int64_t advance = r->store_ms - w->store_ms;
	int64_t least = r->began_ms - w->uptime_ms;
	int64_t most = r->ended_ms - w->uptime_ms;
	int64_t slack = TOLERANCE_MS + most / DRIFT;

	return (advance > most + slack || advance < least - slack ?
		advance - least :
		0);
}

static void
record_jump(struct bk_clock_history *h, const struct bk_clock_reading *r,
    int64_t size_ms)
{
	keep_gap_as_jump(&h->jumps);
	if (size_ms > 0) {
		push_jump(&h->jumps,
		    (struct bk_clock_jump){r->store_ms, size_ms});
	} else {
		step_back(&h->jumps, -size_ms);
		reduce_lags(h, r->store_ms, -size_ms);
	}
	/* The other witnesses would report the same jump again. */
	h->nwitnesses = 0;
}

static void
add_measured(struct bk_clock_history *h, size_t i,
    const struct bk_clock_reading *r)
{
	const struct bk_clock_witness *w = &h->witnesses[i];
	int64_t size_ms = measure_jump(w, r);

	/* A machine that ran throughout the gap has now measured it. */
	if (w->store_ms <= h->jumps.gap.at_ms - h->jumps.gap.size_ms)
		h->jumps.gap = (struct bk_clock_jump){0};
	remove_witness(h, i);
	if (size_ms != 0)
		record_jump(h, r, size_ms);
}

/* Handle a machine that has no earlier reading to compare with. */
static void
add_first(struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	int64_t size_ms;

	if (h->nwitnesses == 0 || r->is_only_machine)
		return;
	size_ms = r->store_ms - h->witnesses[h->nwitnesses - 1].store_ms;
	if (size_ms > TOLERANCE_MS) {
		keep_gap_as_jump(&h->jumps);
		h->jumps.gap = (struct bk_clock_jump){r->store_ms, size_ms};
		h->gap_boot = h->gap_host = 0;
	} else if (size_ms < -TOLERANCE_MS) {
		record_jump(h, r, size_ms);
	}
}

/* The gap counts once the wall clocks of two machines have reached its end. */
static void
confirm_gap(struct bk_clock_history *h, const struct bk_clock_reading *r)
{
	if (r->local_ms + TOLERANCE_MS < h->jumps.gap.at_ms)
		return;
	if (h->gap_boot == 0) {
		h->gap_boot = r->boot;
		h->gap_host = r->host;
	} else if (r->boot != h->gap_boot && r->host != h->gap_host) {
		h->jumps.gap = (struct bk_clock_jump){0};
	}
}

void
bk_clock_history_add(struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);

	confirm_gap(h, r);
	if (i < h->nwitnesses)
		add_measured(h, i, r);
	else
		add_first(h, r);
	confirm_gap(h, r);
	if (h->nwitnesses == BK_CLOCK_WITNESSES_MAX)
		remove_witness(h, 0);
	h->witnesses[h->nwitnesses++] = (struct bk_clock_witness){r->boot,
	    r->time_namespace, r->ended_ms, r->store_ms, r->local_ms};
}

bool
bk_clock_history_is_due(const struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);
	int64_t elapsed;

	/* Many clients must not displace the machines that read regularly. */
	if (i == h->nwitnesses)
		return (i < BK_CLOCK_WITNESSES_MAX ||
		    r->local_ms - h->witnesses[0].store_ms >
			INT64_C(10) * INTERVAL_MS);
	elapsed = r->ended_ms - h->witnesses[i].uptime_ms;
	return (elapsed >= INTERVAL_MS ||
	    llabs(r->local_ms - h->witnesses[i].local_ms - elapsed) >
		TOLERANCE_MS);
}

int64_t
bk_clock_history_offset(const struct bk_clock_history *h,
    const struct bk_clock_reading *r)
{
	size_t i = find_witness(h, r);

	return (i < h->nwitnesses ?
		h->witnesses[i].store_ms - h->witnesses[i].local_ms :
		0);
}

int64_t
bk_clock_jumps_within(const struct bk_clock_jumps *jumps, int64_t now_ms,
    int64_t age_ms)
{
	int64_t total = 0;

	if (now_ms - jumps->gap.at_ms < age_ms)
		total = jumps->gap.size_ms;
	for (size_t i = jumps->n;
	     i-- > 0 && now_ms - total - jumps->list[i].at_ms < age_ms;)
		total += jumps->list[i].size_ms;
	return (total);
}

void
bk_clock_history_add_lag(struct bk_clock_history *h, struct bk_clock_jump lag)
{
	/* Replace the lags that the new one covers, and the newest if the list
	 * is full. Measurements of the same lag differ slightly. */
	while (h->nlags == BK_CLOCK_JUMPS_MAX ||
	    (h->nlags > 0 &&
		h->lags[h->nlags - 1].size_ms <= lag.size_ms + TOLERANCE_MS)) {
		const struct bk_clock_jump *old = &h->lags[--h->nlags];

		lag.at_ms = MAX(lag.at_ms, old->at_ms);
		lag.size_ms = MAX(lag.size_ms, old->size_ms);
	}
	h->lags[h->nlags++] = lag;
}

/* Jumps add up, whereas only the largest lag matters. Each lag therefore becomes
 * a jump by the amount that it exceeds the next. */
struct bk_clock_jumps
bk_clock_history_with_lags(const struct bk_clock_history *h)
{
	struct bk_clock_jumps j = h->jumps;

	for (size_t i = 0; i < h->nlags; i++) {
		struct bk_clock_jump lag = h->lags[i];

		if (i + 1 < h->nlags)
			lag.size_ms -= h->lags[i + 1].size_ms;
		if (j.n > 0)
			lag.at_ms = MAX(lag.at_ms, j.list[j.n - 1].at_ms);
		push_jump(&j, lag);
	}
	return (j);
}

/* The functions below convert the history to and from text. Each line has a
 * letter for its kind, and numbers that follow spaces. */

#define NUMBERS_MAX 5

static char *
put_line(char *at, char kind, const int64_t *numbers, size_t n)
{
	*at++ = kind;
	for (size_t i = 0; i < n; i++)
		at += snprintf(at, 22, " %" PRId64, numbers[i]);
	return (stpcpy(at, "\n"));
}

void
bk_clock_history_encode(const struct bk_clock_history *h,
    char text[BK_CLOCK_HISTORY_TEXT])
{
	const struct bk_clock_jumps *j = &h->jumps;

	*text = '\0';
	for (size_t i = 0; i < j->n; i++)
		text = put_line(text, 'j',
		    (int64_t[]){j->list[i].at_ms, j->list[i].size_ms}, 2);
	for (size_t i = 0; i < h->nlags; i++)
		text = put_line(text, 'l',
		    (int64_t[]){h->lags[i].at_ms, h->lags[i].size_ms}, 2);
	if (j->gap.size_ms > 0)
		text = put_line(text, 'g',
		    (int64_t[]){j->gap.at_ms, j->gap.size_ms, h->gap_boot,
			h->gap_host},
		    4);
	for (size_t i = 0; i < h->nwitnesses; i++) {
		const struct bk_clock_witness *w = &h->witnesses[i];

		text = put_line(text, 'w',
		    (int64_t[]){w->boot, w->time_namespace, w->uptime_ms,
			w->store_ms, w->local_ms},
		    5);
	}
}

static void
decode_line(char *line, struct bk_clock_history *h)
{
	int64_t v[NUMBERS_MAX] = {0};
	char *at = line + 1;
	size_t n = 0;

	for (; n < NUMBERS_MAX && *at == ' '; n++)
		if ((v[n] = strtoll(at, &at, 10)) < 0 || v[n] > NUMBER_MAX)
			return;
	if (*line == 'j' && n == 2) {
		push_jump(&h->jumps, (struct bk_clock_jump){v[0], v[1]});
	} else if (*line == 'l' && n == 2) {
		bk_clock_history_add_lag(h, (struct bk_clock_jump){v[0], v[1]});
	} else if (*line == 'g' && n == 4) {
		h->jumps.gap = (struct bk_clock_jump){v[0], v[1]};
		h->gap_boot = v[2];
		h->gap_host = v[3];
	} else if (*line == 'w' && n == 5 &&
	    h->nwitnesses < BK_CLOCK_WITNESSES_MAX) {
		h->witnesses[h->nwitnesses++] =
		    (struct bk_clock_witness){v[0], v[1], v[2], v[3], v[4]};
	}
}

void
bk_clock_history_decode(struct bk_bytes data, struct bk_clock_history *h)
{
	char text[BK_CLOCK_HISTORY_TEXT] = "", *rest;

	*h = (struct bk_clock_history){0};
	if (data.len > 0)
		memcpy(text, data.data, MIN(data.len, sizeof(text) - 1));
	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		decode_line(line, h);
}
