/* zone_warnings.c - warns about times that may be from another zone, year or month. */
#include "format/time/time_zones.h"

#include "base/log/log.h"

#include <stdlib.h>
#include <string.h>

/* Zones differ by multiples of a quarter of an hour, and by at most 26 hours. */
#define STEP_MS 900000
#define STEPS_MAX 104
#define CLOCK_ERROR_MS 60000
/* A delay is steady if this many lines, a second apart, have it within JITTER_MS. */
#define SAMPLES 4
#define INTERVAL_MS 900
#define JITTER_MS 2000

static const char *
input_name(const struct bk_time_context *c)
{
	return (c->input_name != NULL ? c->input_name : "--line-time");
}

void
bk_time_warn_year(const struct bk_written_time *t,
    const struct bk_time_context *c)
{
	static bool has_warned;

	if (!has_warned)
		bk_log(BK_LOG_WARNING,
		    "%s: the number %d after a time is not read as its year; if it is the year, give a format such as --line-time='%%b %%e %%T %s%%Y'",
		    input_name(c), t->possible_year,
		    t->has_offset || *t->zone != '\0' ? "%Z " : "");
	has_warned = true;
}

void
bk_time_warn_month(const struct bk_time_context *c)
{
	static bool has_warned;

	if (!has_warned)
		bk_log(BK_LOG_WARNING,
		    "%s: dotted dates are read day first, but one has a month above 12; if the month comes first, give a format such as --line-time='%%m.%%d.%%Y %%T'",
		    input_name(c));
	has_warned = true;
}

void
bk_time_warn_zone(const struct bk_written_time *t,
    const struct bk_time_context *c)
{
	static bool has_warned;

	if (!has_warned)
		bk_log(BK_LOG_WARNING,
		    "%s: '%s' is not the local time zone, but its times are read as local; set TZ to the zone of the lines%s",
		    input_name(c), t->zone,
		    strchr(t->zone, '/') != NULL ?
			", and check that tzdata is installed" :
			"");
	has_warned = true;
}

void
bk_time_warn_suffix(const char *what, bool is_message,
    const struct bk_time_context *c)
{
	static bool has_warned[2];

	if (!has_warned[is_message])
		bk_log(BK_LOG_WARNING,
		    "%s: %s after a time is ambiguous, and is read as part of the %s; give --line-time a format with %%p, %%z or %%Z, or one that ends in a space",
		    input_name(c), what, is_message ? "message" : "time");
	has_warned[is_message] = true;
}

void
bk_time_watch_delay(const struct bk_written_time *t, int64_t ms,
    const struct bk_time_context *c)
{
	/* Each difference has its own series, because senders share a receiver. */
	static struct series {
		int64_t delay, last_ms, arrived_ms;
		int samples;
	} all[STEPS_MAX + 1];
	static bool has_warned;
	int64_t now_ms = c->now_ms;
	int64_t delay = now_ms - ms, steps = (delay + STEP_MS / 2) / STEP_MS;
	struct series *s;

	if (steps < 2 || steps > STEPS_MAX || has_warned)
		return;
	s = &all[steps];
	/* A backlog passes through all delays. */
	if (llabs(delay - steps * STEP_MS) > CLOCK_ERROR_MS) {
		s->delay = 0;
		return;
	}
	if (llabs(now_ms - s->arrived_ms) < INTERVAL_MS || ms == s->last_ms)
		return;
	if (llabs(delay - s->delay) > JITTER_MS)
		*s = (struct series){.delay = delay};
	s->last_ms = ms;
	s->arrived_ms = now_ms;
	if ((has_warned = ++s->samples == SAMPLES))
		bk_log(BK_LOG_WARNING,
		    "%s: live lines are steadily behind the clock by %d:%02d hours, such as one dated %02d:%02d:%02d; if they are from another time zone, set TZ to it",
		    input_name(c), (int)steps / 4, (int)steps % 4 * 15, t->hour,
		    t->minute, (int)t->second);
}
