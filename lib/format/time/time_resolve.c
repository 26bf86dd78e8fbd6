/* time_resolve.c - converts a written time, which may lack its year or zone, to Unix time. */
#include "format/time/time_zones.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

#define MINUTE INT64_C(60)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define AVERAGE_YEAR INT64_C(31556952)
/* A date this far ahead comes from a wrong clock or zone, and not from last year. */
#define AHEAD_MAX (2 * DAY)
/* The modification time of a file only has to identify the year. */
#define MODIFIED_MARGIN (30 * DAY)
#define LEAP_INTERVAL_MAX 8
#define ABBREVIATION_MAX 4
/* Both standard time and daylight saving time last longer than this. */
#define SEASON (91 * DAY)

static int
leap_days_before(unsigned year)
{
	return ((int)((year - 1) / 4 - (year - 1) / 100 + (year - 1) / 400));
}

/* Return the seconds since 1970 as if the time were in UTC, or -1 for no such date. */
static int64_t
calendar_seconds(const struct bk_written_time *t, int year)
{
	static const int starts[2][13] = {{0, 31, 59, 90, 120, 151, 181, 212,
					      243, 273, 304, 334, 365},
	    {0, 31, 60, 91, 121, 152, 182, 213, 244, 274, 305, 335, 366}};
	const int *start =
	    starts[year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)];
	int day = start[t->month - 1] + t->day - 1;

	if (year < 1970 || day >= start[t->month])
		return (-1);
	day += 365 * (year - 1970) + leap_days_before((unsigned)year) -
	    leap_days_before(1970);
	return (day * DAY + t->hour * HOUR + t->minute * MINUTE + t->second);
}

/* Like calendar_seconds(), with the latest year in which the date has passed. */
static int64_t
supply_year(const struct bk_written_time *t, const struct bk_time_context *c)
{
	int64_t limit = c->now_ms / 1000 + AHEAD_MAX;
	int latest;

	if (c->modified_ms / 1000 > AVERAGE_YEAR)
		limit = MIN(limit, c->modified_ms / 1000 + MODIFIED_MARGIN);
	latest = (int)(1970 + (limit + 2 * DAY) / AVERAGE_YEAR);
	for (int year = latest; year >= latest - LEAP_INTERVAL_MAX; year--) {
		int64_t seconds = calendar_seconds(t, year);

		if (seconds != -1 && seconds <= limit)
			return (seconds);
	}
	return (-1);
}

static struct tm
local_time(int64_t seconds)
{
	struct tm tm = {.tm_zone = ""};

	(void)localtime_r(&(time_t){(time_t)seconds}, &tm);
	return (tm);
}

/* The database has files for some abbreviations too, but those are ambiguous. */
static const struct bk_tz_file *
find_file(const char *zone)
{
	return (strlen(zone) > ABBREVIATION_MAX ? bk_tz_file_find(zone) : NULL);
}

/* Return the offset of a zone from the tz database, or else of the local zone. */
static int
offset_at(const char *zone, int64_t seconds)
{
	const struct bk_tz_file *file = find_file(zone);

	return (file != NULL ? bk_tz_file_offset(file, seconds) :
			       (int)local_time(seconds).tm_gmtoff);
}

/* Get the offset of an abbreviation that the local zone uses in any season around a time. */
static bool
find_local_abbreviation(const char *zone, int64_t local, int *offset)
{
	for (int i = -2; i <= 2; i++) {
		struct tm tm = local_time(local + i * SEASON);

		if (strcmp(tm.tm_zone, zone) == 0) {
			*offset = (int)tm.tm_gmtoff;
			return (true);
		}
	}
	return (false);
}

/* A local abbreviation determines the offset, even in a repeated hour. */
static void
look_up_offsets(const struct bk_written_time *t, int64_t local,
    struct bk_time_context *c)
{
	bool is_before, is_after, is_own, is_other_season, is_common;
	int offset;

	memcpy(c->zone, t->zone, sizeof(c->zone));
	c->local_hour = local / HOUR + 1;
	c->repeated.late_ms = 0;
	c->offsets[0] = offset_at(t->zone, local - DAY);
	c->offsets[1] = offset_at(t->zone, local + DAY);
	c->is_local = find_file(t->zone) == NULL;
	c->is_foreign = false;
	if (*t->zone == '\0' || !c->is_local)
		return;
	is_before = strcmp(local_time(local - DAY).tm_zone, t->zone) == 0;
	is_after = strcmp(local_time(local + DAY).tm_zone, t->zone) == 0;
	/* A number such as -03 may begin the message, so it counts only in its own season. */
	is_other_season = !is_before && !is_after &&
	    bk_time_is_letter(*t->zone) &&
	    find_local_abbreviation(t->zone, local, &offset);
	/* The local zone's own abbreviations win over the common ones. */
	is_own = (is_before || is_after || is_other_season) &&
	    bk_local_zone_is_known();
	is_common = !is_own && bk_zone_abbreviation_offset(t->zone, &offset);
	if (is_common || (is_own && is_other_season)) {
		c->offsets[0] = c->offsets[1] = offset;
		c->is_local = false;
		c->is_foreign = true;
	} else if (is_before && !is_after) {
		c->offsets[1] = c->offsets[0];
	} else if (is_after && !is_before) {
		c->offsets[0] = c->offsets[1];
	} else if (!is_before && !c->is_quiet) {
		bk_time_warn_zone(t, c);
	}
}

/* If the time occurs twice, describe it in *twice. */
static int64_t
from_local(const struct bk_written_time *t, int64_t local,
    struct bk_time_context *c, struct bk_repeated_time *twice)
{
	int64_t before, after;

	if (c->local_hour != local / HOUR + 1 || *c->zone != *t->zone ||
	    (*t->zone != '\0' && strcmp(c->zone, t->zone) != 0))
		look_up_offsets(t, local, c);
	before = local - c->offsets[0];
	after = local - c->offsets[1];
	if (before == after || offset_at(t->zone, after) != c->offsets[1])
		return (before);
	if (before > after || offset_at(t->zone, before) != c->offsets[0])
		return (after);
	*twice = (struct bk_repeated_time){.first_ms = before * 1000 + t->ms,
	    .shift_ms = (after - before) * 1000};
	return (bk_repeated_hour_choose(c, twice) / 1000);
}

static bool
is_present(const struct bk_time_context *c, int64_t seconds)
{
	int64_t now = c->now_ms / 1000;

	return (seconds >= now - MINUTE && seconds <= now + MINUTE);
}

/* Return whether an unclear AM, PM or offset begins the message instead of ending the time.
 * A doubtful suffix does if at least half of the input's times had no such suffix. But a
 * receiver mixes senders with different formats, so the suffix is kept if the time that it
 * gives, `seconds`, is the present. Warn if any time had no suffix, or if every suffix was
 * doubtful. */
static bool
begins_message(const struct bk_suffix_usage *u, enum bk_time_suffix suffix,
    const char *what, int64_t seconds, const struct bk_time_context *c)
{
	bool is_message = suffix == BK_SUFFIX_DOUBTFUL &&
	    u->without >= u->with && !is_present(c, seconds);

	if ((u->without > 0 || !u->is_confirmed) && !c->is_quiet)
		bk_time_warn_suffix(what, is_message, c);
	return (is_message);
}

/* Like from_local(). A word such as PST may be a host in syslog, or may begin the message if
 * at least half of the input's times have no zone. The time is then local. Warn in that case,
 * and if an input has both such abbreviations and times without a zone. */
static int64_t
from_written_zone(const struct bk_written_time *t, int64_t local,
    struct bk_time_context *c, struct bk_repeated_time *twice)
{
	int64_t seconds = from_local(t, local, c, twice);
	bool is_text;

	/* A line may be read twice, and must get the same time again. */
	if (*t->zone == '\0')
		c->zone_balance--;
	else if (local != c->text_zone_time)
		c->zone_balance++;
	is_text = c->is_foreign && t->zone_may_be_text &&
	    (t->zone_may_be_host || c->zone_balance <= 0) &&
	    !is_present(c, seconds);
	c->had_no_zone |= *t->zone == '\0';
	c->had_foreign_zone |= c->is_foreign && !is_text;
	if (is_text) {
		struct bk_written_time bare = *t;

		*bare.zone = '\0';
		c->text_zone_time = local;
		seconds = from_local(&bare, local, c, twice);
	}
	if ((is_text || (c->had_no_zone && c->had_foreign_zone)) &&
	    !c->is_quiet)
		bk_time_warn_suffix("a zone abbreviation", is_text, c);
	if (c->is_local && !c->is_quiet)
		bk_local_zone_use();
	return (seconds);
}

/* Count a time, and return whether it has an unclear suffix. */
static inline bool
count_suffix(struct bk_suffix_usage *u, bool exists, enum bk_time_suffix suffix)
{
	++*(exists ? &u->with : &u->without);
	u->is_confirmed |= exists && suffix != BK_SUFFIX_DOUBTFUL;
	return (exists && suffix != BK_SUFFIX_CLEAR);
}

int64_t
bk_time_resolve(const struct bk_written_time *t, struct bk_time_context *c)
{
	int64_t seconds =
	    t->year != 0 ? calendar_seconds(t, t->year) : supply_year(t, c);
	struct bk_repeated_time twice = {0}, ignored;
	int64_t ms;
	bool has_offset = t->has_offset;

	if (seconds == -1)
		return (0);
	if (t->possible_year != 0 && !c->is_quiet &&
	    calendar_seconds(t, t->possible_year) < seconds)
		bk_time_warn_year(t, c);
	if (count_suffix(&c->pm_usage, t->has_pm, t->pm_suffix) &&
	    t->pm_shift != 0 && !t->has_offset && *t->zone == '\0' &&
	    begins_message(&c->pm_usage, t->pm_suffix, "am or pm",
		from_local(t, seconds, c, &ignored), c))
		seconds -= t->pm_shift * HOUR;
	if (count_suffix(&c->offset_usage, t->has_offset, t->offset_suffix) &&
	    seconds - t->offset != from_local(t, seconds, c, &ignored) &&
	    begins_message(&c->offset_usage, t->offset_suffix,
		"a signed number", seconds - t->offset, c))
		has_offset = false;
	seconds = has_offset ? seconds - t->offset :
			       from_written_zone(t, seconds, c, &twice);
	ms = MAX(0, seconds * 1000 + t->ms);
	/* The order matters only within a day of a change. */
	if (c->offsets[0] > c->offsets[1])
		bk_repeated_hour_note(c, &twice, ms);
	else
		c->repeated.last.shift_ms = c->repeated.last.step_ms = 0;
	if (ms != c->previous_ms)
		c->earlier_ms = c->previous_ms;
	if (!t->has_offset && *t->zone == '\0' && !c->is_quiet)
		bk_time_watch_delay(t, ms, c);
	return (c->previous_ms = ms);
}
