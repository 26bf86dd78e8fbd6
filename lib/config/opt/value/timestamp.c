/* timestamp.c - converts a date or time that the user typed to Unix time. */
#include "config/opt/value/timestamp.h"

#include "base/os/local_zone.h"
#include "base/text/text.h"
#include "config/opt/opt.h"
#include "config/opt/value/timestamp_impl.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define NOT_A_TIMESTAMP \
	"is not a time like 10m, '2 hours ago', yesterday, monday, 03:00, " \
	"'2026-12-24 03:00' or @SECONDS"
#define TEXT_MAX 128
#define DAY 86400
#define NO_MONTH 13
#define NS_PER_MS 1000000
#define DIGITS "0123456789"
#define MINUS_SIGN "\u2212"
/* The most digits that are accepted in a Unix time in seconds. A longer number
 * would be after the year 5000. */
#define EPOCH_DIGITS_MAX 11

static thread_local char problem[176];

static int
refuse(const char **why, const char *reason)
{
	*why = reason;
	return (-1);
}

/* Copy the text to `out` in a canonical form: trim it, replace each run of
 * blanks with one ASCII space, and replace each Unicode minus sign with "-".
 * Returns NULL if the text is too long. */
static char *
normalize(const char *text, char out[TEXT_MAX])
{
	size_t n = 0, len;

	for (; *text != '\0' && n < TEXT_MAX - 1; text += len) {
		if ((len = bk_text_blanks(text)) > 0) {
			out[n++] = ' ';
		} else if (strncmp(text, MINUS_SIGN, strlen(MINUS_SIGN)) == 0) {
			out[n++] = '-';
			len = strlen(MINUS_SIGN);
		} else {
			out[n++] = *text;
			len = 1;
		}
	}
	out[n] = '\0';
	return (*text == '\0' ? bk_text_trim(out) : NULL);
}

/* Remove the brackets that a web server's log puts around a timestamp. */
static char *
strip_brackets(char *text)
{
	size_t len = strlen(text);

	if (len < 2 || text[0] != '[' || text[len - 1] != ']')
		return (text);
	text[len - 1] = '\0';
	return (bk_text_trim(text + 1));
}

/* Advance *text past a prefix in any letter case, and past a space after it. */
static bool
skip_prefix(char **text, const char *prefix)
{
	if (strncasecmp(*text, prefix, strlen(prefix)) != 0)
		return (false);
	*text += strlen(prefix);
	*text += **text == ' ';
	return (true);
}

static bool
is_bare_number(const char *text)
{
	const char *point = strchr(text, '.');

	return (strpbrk(text, DIGITS) != NULL &&
	    text[strspn(text, DIGITS ".")] == '\0' &&
	    point == strrchr(text, '.'));
}

/* Parse a Unix time that the user wrote as "@SECONDS", and store it in *ms in
 * milliseconds. */
static int
parse_epoch(const char *text, int64_t *ms, const char **why)
{
	size_t n = strspn(text, DIGITS);
	const char *fraction = text + n + (text[n] == '.');

	if (n == 0 || !is_bare_number(text))
		return (refuse(why,
		    "is not a Unix time like @1798081200 or @1798081200.5"));
	if (n > EPOCH_DIGITS_MAX)
		return (refuse(why,
		    "is too large for seconds; write milliseconds after a "
		    "point, as in @1798081200.123"));
	*ms = strtoll(text, NULL, 10) * 1000;
	for (int64_t scale = 100; *fraction != '\0'; scale /= 10)
		*ms += scale * (*fraction++ - '0');
	return (0);
}

/* Parse a time relative to now, such as "10m", "an hour ago" or "now+5s".
 * Returns 0 on success, -1 on error, or 1 if the caller should try to parse the
 * text as a date instead. */
static int
parse_relative(char *text, int64_t now_ms, bool upcoming, int64_t *ms,
    const char **why)
{
	size_t len = strlen(text);
	bool ago = len > 4 && strcasecmp(text + len - 4, " ago") == 0;
	bool now = !ago && skip_prefix(&text, "now");
	bool ahead =
	    !ago && (skip_prefix(&text, "+") || skip_prefix(&text, "in "));
	bool back = ago || (!ahead && skip_prefix(&text, "-"));
	int64_t ns = 0;

	if (ago)
		text[len - 4] = '\0';
	if (skip_prefix(&text, "a ") || skip_prefix(&text, "an "))
		*--text = '1';
	if (is_bare_number(text))
		return (refuse(why,
		    "is ambiguous: a number needs a unit, as in 10m; write a "
		    "time of day as HH:MM, a date as YYYY-MM-DD, and Unix time "
		    "as @SECONDS"));
	*why = NOT_A_TIMESTAMP;
	if (now && !ahead && !back) {
		if (*text != '\0')
			return (-1);
	} else if (bk_duration_scan(text, &ns, why) != 0) {
		/* A text with a colon is not meant as a duration. */
		if (strchr(text, ':') != NULL)
			*why = NOT_A_TIMESTAMP;
		return (ahead || back ? -1 : 1);
	}
	*ms = now_ms + (ahead || (upcoming && !back) ? ns : -ns) / NS_PER_MS;
	return (0);
}

static struct tm
local_time(time_t t)
{
	struct tm tm = {0};

	(void)localtime_r(&t, &tm);
	return (tm);
}

/* Return the date and time at `now`, in the time zone of the fields. */
static struct tm
present_for(const struct bk_date_fields *f, time_t now)
{
	struct tm tm = local_time(now);

	now += f->offset;
	if (f->has_offset)
		(void)gmtime_r(&now, &tm);
	return (tm);
}

/* For fields without a date, return the number of days from today to the day that they
 * specify. `upcoming` selects the next occurrence of a weekday or a time of day. */
static int
days_from_today(const struct bk_date_fields *f, const struct tm *now,
    bool upcoming)
{
	int ahead = (f->weekday - now->tm_wday + 7) % 7;
	bool has_passed = f->hour * 3600 + f->minute * 60 + f->second <
	    now->tm_hour * 3600 + now->tm_min * 60 + now->tm_sec;

	if (f->has_day_word)
		return (f->days_ahead);
	if (f->weekday == -1)
		return (upcoming && has_passed ? 1 : 0);
	if (f->direction != 0)
		upcoming = f->direction > 0;
	else if (ahead == 0 && !(upcoming && has_passed))
		return (0);
	if (!upcoming)
		return (ahead - 7);
	return (ahead == 0 ? 7 : ahead);
}

/* Set *midnight to the Unix time of 00:00 UTC on the calendar day that the
 * parsed fields `f` specify. The caller adds the time of day and applies the
 * time zone. */
static int
find_day(const struct bk_date_fields *f, time_t now, bool upcoming,
    time_t *midnight, const char **why)
{
	struct tm today = present_for(f, now), tm;

	tm = (struct tm){
	    .tm_year = f->year != -1 ? f->year - 1900 : today.tm_year,
	    .tm_mon = f->month != -1 ? f->month - 1 : today.tm_mon,
	    .tm_mday = f->day != -1 ?
		f->day :
		today.tm_mday + days_from_today(f, &today, upcoming),
	};
	if (upcoming && f->year == -1 && f->day != -1 &&
	    (tm.tm_mon != today.tm_mon ? tm.tm_mon < today.tm_mon :
					 tm.tm_mday < today.tm_mday))
		tm.tm_year++;
	/* timegm() normalizes an invalid date, such as February 30, instead of
	 * failing. Detect that by comparing the day and month afterwards. */
	*midnight = timegm(&tm);
	if (f->day != -1 && (tm.tm_mday != f->day || tm.tm_mon != f->month - 1))
		return (refuse(why,
		    "does not exist: the calendar has no such month or day"));
	if (f->weekday != -1 && f->weekday != tm.tm_wday)
		return (refuse(why,
		    "does not exist: the weekday does not match the date"));
	return (0);
}

static void
print_offset(char out[16], long offset)
{
	int minutes = (int)(labs(offset) % DAY / 60);

	(void)snprintf(out, 16, "%c%02d:%02d", offset < 0 ? '-' : '+',
	    minutes / 60, minutes % 60);
}

/* Convert a local time to Unix time. `wall` is the local date and time in
 * seconds since the epoch, computed as if the time zone were UTC. Unlike
 * mktime(), this function detects a time that occurs twice or never because of
 * a clock change, such as for daylight saving. */
static int
from_local(const struct bk_date_fields *f, time_t wall, time_t *t,
    const char **why)
{
	const long offsets[] = {local_time(wall - DAY).tm_gmtoff,
	    local_time(wall + DAY).tm_gmtoff};
	char before[16], after[16];
	int matches = 0;

	/* offsets[0] is the UTC offset a day earlier, and offsets[1] the offset
	 * a day later. They differ around a clock change, so test which of them
	 * gives the requested local time. If both do, that time occurs twice.
	 * *t is then the first occurrence, because offsets[0] is tested
	 * last. */
	*t = wall - offsets[0];
	for (int i = offsets[0] != offsets[1]; i >= 0; i--) {
		struct tm tm = local_time(wall - offsets[i]);

		if (tm.tm_gmtoff == offsets[i] &&
		    (f->zone[0] == '\0' ||
			strcasecmp(f->zone, tm.tm_zone) == 0)) {
			*t = wall - offsets[i];
			matches++;
		}
	}
	if (matches == 0 && f->zone[0] != '\0')
		return (refuse(why,
		    "has a time zone abbreviation that the local time "
		    "zone does not use at that time; write UTC or an "
		    "offset such as +01:00"));
	/* If only a date was given, accept it even if a clock change repeats or
	 * skips its midnight. *t is then the first moment of that day. */
	if (matches == 1 || f->hour == -1)
		return (0);
	print_offset(before, offsets[0]);
	print_offset(after, offsets[1]);
	(void)snprintf(problem, sizeof(problem),
	    matches == 0 ?
		"does not exist: a clock change skips this local "
		"time; add the offset from UTC, %s before the change "
		"or %s after it" :
		"is ambiguous: a clock change repeats this local "
		"time; add the offset from UTC, %s before the change "
		"or %s after it",
	    before, after);
	return (refuse(why, problem));
}

static int
refuse_unknown_zone(const char **why)
{
	(void)snprintf(problem, sizeof(problem),
	    "is a local time, but TZ='%.40s' is not a known time zone; correct "
	    "TZ, install that zone, or add UTC or an offset to the time",
	    getenv("TZ"));
	return (refuse(why, problem));
}

static int
from_fields(const struct bk_date_fields *f, int64_t now_ms, bool upcoming,
    int64_t *ms, const char **why)
{
	time_t t;

	if (!f->has_offset && !bk_tz_is_valid())
		return (refuse_unknown_zone(why));
	tzset();
	if (find_day(f, (time_t)(now_ms / 1000), upcoming, &t, why) != 0)
		return (-1);
	if (f->hour != -1)
		t += f->hour * 3600 + f->minute * 60 + f->second;
	if (f->has_offset)
		t -= f->offset;
	else if (from_local(f, t, &t, why) != 0)
		return (-1);
	*ms = (int64_t)t * 1000 + f->ms;
	return (0);
}

/* Convert the text to lower case in place, and split it into fields. */
static int
scan_date(char *text, struct bk_date_fields *f, const char **why)
{
	for (char *c = text; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	return (bk_date_scan(text, f, why));
}

static bool
scan_typed_date(const char *typed, struct bk_date_fields *f)
{
	char copy[TEXT_MAX], *text = normalize(typed, copy);
	const char *why;

	return (text != NULL && scan_date(strip_brackets(text), f, &why) == 0);
}

/* Put a date without a year into last year if it lies over two days ahead. */
static bool
move_back(struct bk_date_fields *f, int64_t now_ms)
{
	struct tm now, tm;

	tzset();
	now = present_for(f, (time_t)(now_ms / 1000));
	tm = (struct tm){.tm_year = now.tm_year,
	    .tm_mon = f->month - 1,
	    .tm_mday = f->day - 2,
	    .tm_hour = f->hour != -1 ? f->hour : 0,
	    .tm_min = f->minute,
	    .tm_sec = f->second};
	if (f->year != -1 || f->day == -1 || timegm(&tm) <= timegm(&now))
		return (false);
	f->year = 1900 + now.tm_year - 1;
	return (true);
}

/* Only dates from `first_month` on can move to last year. */
static int
parse(const char *typed, int64_t now_ms, bool upcoming, int first_month,
    int64_t *ms, const char **why)
{
	char copy[TEXT_MAX], *text = normalize(typed, copy);
	struct bk_date_fields fields;
	int result;

	if (text == NULL)
		return (refuse(why, NOT_A_TIMESTAMP));
	text = strip_brackets(text);
	if (skip_prefix(&text, "@"))
		return (parse_epoch(text, ms, why));
	if ((result = parse_relative(text, now_ms, upcoming, ms, why)) != 1)
		return (result);
	if (scan_date(text, &fields, why) != 0)
		return (-1);
	if (fields.month >= first_month)
		(void)move_back(&fields, now_ms);
	return (from_fields(&fields, now_ms, upcoming, ms, why));
}

int
bk_parse_timestamp(const char *text, int64_t now_ms, int64_t *ms,
    const char **why)
{
	return (parse(text, now_ms, false, 1, ms, why));
}

int
bk_parse_until(const char *text, const char *since, int64_t now_ms, int64_t *ms,
    const char **why)
{
	struct bk_date_fields f;
	bool has_moved = since != NULL && scan_typed_date(since, &f) &&
	    move_back(&f, now_ms);

	return (parse(text, now_ms, false, has_moved ? f.month : NO_MONTH, ms,
	    why));
}

int
bk_parse_upcoming(const char *text, int64_t now_ms, int64_t *ms,
    const char **why)
{
	return (parse(text, now_ms, true, NO_MONTH, ms, why));
}

bool
bk_timestamp_is_time_of_day(const char *typed)
{
	struct bk_date_fields f;

	return (scan_typed_date(typed, &f) && f.day == -1 && f.weekday == -1 &&
	    !f.has_day_word);
}
