/* timestamp_scan.c - splits a typed date and time into its parts. */
#include "config/opt/value/timestamp_impl.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyz"
#define NUMBER_DIGITS_MAX 9
#define SHORT_YEAR \
	"is ambiguous: the year needs four digits; write the date as YYYY-MM-DD"

static const char *const months[] = {"january", "february", "march", "april",
    "may", "june", "july", "august", "september", "october", "november",
    "december", NULL};
static const char *const weekdays[] = {"sunday", "monday", "tuesday",
    "wednesday", "thursday", "friday", "saturday", NULL};
static const char *const day_words[] = {"yesterday", "today", "tomorrow", NULL};

/* The state of the scan functions below, which advance `at` through the text.
 * They return false if the text is invalid, and replace `why` if they know a
 * specific reason. */
struct scanner {
	const char *at;
	struct bk_date_fields *f;
	const char *why;
};

static bool
refuse(struct scanner *s, const char *why)
{
	s->why = why;
	return (false);
}

static size_t
count_digits(const struct scanner *s)
{
	return (strspn(s->at, DIGITS));
}

/* Consume `n` digits, at most NUMBER_DIGITS_MAX, and return their value. */
static int
take_number(struct scanner *s, size_t n)
{
	int value = 0;

	while (n-- > 0)
		value = value * 10 + (*s->at++ - '0');
	return (value);
}

/* Consume one of the characters in `set`, if a digit follows it. */
static bool
take_separator(struct scanner *s, const char *set)
{
	if (*s->at == '\0' || strchr(set, *s->at) == NULL ||
	    !isdigit((unsigned char)s->at[1]))
		return (false);
	s->at++;
	return (true);
}

/* Consume `word`, unless it is only the start of a longer word. */
static bool
take_word(struct scanner *s, const char *word)
{
	size_t n = strlen(word);

	if (strncmp(s->at, word, n) != 0 || islower((unsigned char)s->at[n]))
		return (false);
	s->at += n;
	return (true);
}

/* Consume a month or weekday name from the array `names`. The name may be
 * abbreviated to three or more letters. Returns its index, or -1. */
static int
take_name(struct scanner *s, const char *const *names)
{
	size_t n = strspn(s->at, LETTERS);

	for (int i = 0; n >= 3 && names[i] != NULL; i++)
		if (strncmp(s->at, names[i], n) == 0) {
			s->at += n + (s->at[n] == '.');
			return (i);
		}
	return (-1);
}

/* Set a field to `value`. Returns false if the field was already set. */
static bool
set_once(int *field, int value)
{
	if (*field != -1)
		return (false);
	*field = value;
	return (true);
}

/* Consume "am" or "pm". Returns 0 for "am", 12 for "pm", or -1 if neither is
 * present. */
static int
take_half_day(struct scanner *s)
{
	const char *before = s->at;

	s->at += *s->at == ' ';
	if (take_word(s, "am") || take_word(s, "a.m."))
		return (0);
	if (take_word(s, "pm") || take_word(s, "p.m."))
		return (12);
	s->at = before;
	return (-1);
}

static void
scan_fraction(struct scanner *s)
{
	if (!take_separator(s, ".,"))
		return;
	for (int scale = 100; isdigit((unsigned char)*s->at); scale /= 10)
		s->f->ms += scale * take_number(s, 1);
}

/* Parse a time of day such as "3:00", "03:00:00.5" or "3 pm". If `compact` is
 * true, expect a time without colons, such as "030000". */
static bool
scan_clock(struct scanner *s, bool compact)
{
	struct bk_date_fields *f = s->f;
	int *const parts[] = {&f->minute, &f->second};
	size_t n = count_digits(s), i;
	int half;

	if (compact ? n % 2 != 0 : n > 2)
		return (false);
	if (!set_once(&f->hour, take_number(s, compact ? 2 : n)))
		return (false);
	for (i = 0;
	     i < 2 && (compact ? count_digits(s) > 0 : take_separator(s, ":"));
	     i++) {
		if (count_digits(s) < 2)
			return (false);
		*parts[i] = take_number(s, 2);
	}
	if (i == 2)
		scan_fraction(s);
	if (count_digits(s) > 0)
		return (false);
	if ((half = take_half_day(s)) != -1) {
		if (f->hour < 1 || f->hour > 12)
			return (refuse(s,
			    "does not exist: with am or pm, the hour must be "
			    "from 1 to 12"));
		f->hour = f->hour % 12 + half;
	}
	/* Check the ranges. Second 60 is accepted because RFC 3339 allows a
	 * leap second, and 24:00 because ISO 8601 allows it. */
	if (f->minute > 59 || f->second > 60 || f->hour > 24 ||
	    (f->hour == 24 && f->minute + f->second + f->ms > 0))
		return (refuse(s,
		    "does not exist: a time of day is from 00:00 to 24:00"));
	return (true);
}

/* Store the parsed year, month and day. Then parse a time of day if one follows
 * without a space, as in "2026-12-24t03:00". */
static bool
finish_date(struct scanner *s, int year, int month, int day)
{
	if (!set_once(&s->f->year, year) || !set_once(&s->f->month, month) ||
	    !set_once(&s->f->day, day))
		return (false);
	if (take_separator(s, "t_:"))
		return (scan_clock(s, count_digits(s) > 2));
	/* Reject a "-" directly after the date. In "2026-12-24-03:00", the
	 * "-03:00" could be either a time of day or a UTC offset. */
	return (*s->at != '-');
}

/* Scan a date of three parts, such as "2026-12-24" or "24/dec/2026". */
static bool
scan_date(struct scanner *s)
{
	size_t nfirst = count_digits(s), n;
	int first = take_number(s, nfirst), middle, last;
	char separator[] = {*s->at++, '\0'};
	int named = take_name(s, months);

	if (named != -1) {
		middle = named + 1;
		s->at -= s->at[-1] == '.';
	} else if ((n = count_digits(s)) == 1 || n == 2) {
		middle = take_number(s, n);
	} else {
		return (false);
	}
	if (!take_separator(s, separator))
		return (refuse(s,
		    "is ambiguous: it is not a complete date; write a date as "
		    "YYYY-MM-DD, and a time of day as HH:MM"));
	if ((n = count_digits(s)) > 4)
		return (false);
	last = take_number(s, n);
	if (nfirst == 4)
		return (n <= 2 && finish_date(s, first, middle, last));
	if (n != 4 || nfirst > 2)
		return (refuse(s, SHORT_YEAR));
	if (named != -1 || first > 12 || first == middle)
		return (finish_date(s, last, middle, first));
	if (middle > 12)
		return (finish_date(s, last, first, middle));
	return (refuse(s,
	    "is ambiguous: the day or the month may come first; write the date "
	    "as YYYY-MM-DD"));
}

static bool
scan_number(struct scanner *s)
{
	size_t n = count_digits(s);
	struct scanner after = {.at = s->at + n};
	int value;

	if (n > NUMBER_DIGITS_MAX)
		return (false);
	if (*after.at == ':' || take_half_day(&after) != -1)
		return (scan_clock(s, false));
	if (*after.at != '\0' && strchr("-/.", *after.at) != NULL &&
	    isalnum((unsigned char)after.at[1]))
		return (scan_date(s));
	value = take_number(s, n);
	if (n == 8)
		return (finish_date(s, value / 10000, value / 100 % 100,
		    value % 100));
	if (n == 4)
		return (set_once(&s->f->year, value));
	if (n > 2)
		return (false);
	if (!take_word(s, "st") && !take_word(s, "nd") && !take_word(s, "rd") &&
	    !take_word(s, "th"))
		s->at += *s->at == '.';
	return (set_once(&s->f->day, value) ||
	    (s->f->month != -1 && s->f->year == -1 && refuse(s, SHORT_YEAR)));
}

/* Scan an offset from UTC: "+01:00", "+0100" or "+1". */
static bool
scan_offset(struct scanner *s)
{
	int sign = *s->at++ == '-' ? -1 : 1, hours, minutes = 0;
	size_t n = count_digits(s);

	if (s->f->has_offset || (n != 1 && n != 2 && n != 4))
		return (false);
	hours = take_number(s, n == 4 ? 2 : n);
	if (n == 4 || take_separator(s, ":")) {
		if (count_digits(s) != 2)
			return (false);
		minutes = take_number(s, 2);
	}
	if (hours > 23 || minutes > 59)
		return (refuse(s,
		    "does not exist: an offset from UTC is at most 23:59"));
	s->f->has_offset = true;
	s->f->offset = sign * (hours * 3600 + minutes * 60);
	return (true);
}

/* Return whether the `n` letters at `word` can be a time zone abbreviation. The
 * common ones end in "t" or "k", as "cet" and "msk" do. The abbreviation of the
 * local time zone may have any ending. */
static bool
is_abbreviation(const char *word, size_t n)
{
	tzset();
	return (n >= 3 && n <= 5 &&
	    (strchr("tk", word[n - 1]) != NULL ||
		(strlen(tzname[0]) == n &&
		    strncasecmp(word, tzname[0], n) == 0)));
}

static bool
scan_zone(struct scanner *s)
{
	struct bk_date_fields *f = s->f;
	size_t n = strspn(s->at, LETTERS);

	if (take_word(s, "z") || take_word(s, "utc") || take_word(s, "gmt")) {
		if (n > 1 && (*s->at == '+' || *s->at == '-'))
			return (scan_offset(s));
		f->has_offset = true;
		return (f->offset == 0);
	}
	if (f->hour != -1 && s->at[n] == '/')
		return (refuse(s,
		    "has a zone name, which is not supported; set TZ to that "
		    "name, or write an offset such as +01:00"));
	if (!is_abbreviation(s->at, n) || f->zone[0] != '\0')
		return (false);
	memcpy(f->zone, s->at, n);
	s->at += n;
	return (true);
}

/* Scan the weekday after "last" or "next". */
static bool
scan_directed_weekday(struct scanner *s, int direction)
{
	int weekday;

	s->at += *s->at == ' ';
	if ((weekday = take_name(s, weekdays)) == -1)
		return (refuse(s,
		    "needs a weekday after 'last' or 'next', as in 'last monday'"));
	s->f->direction = direction;
	return (set_once(&s->f->weekday, weekday));
}

static bool
scan_word(struct scanner *s)
{
	struct bk_date_fields *f = s->f;
	int i;

	if (take_word(s, "at"))
		return (true);
	if (take_word(s, "last"))
		return (scan_directed_weekday(s, -1));
	if (take_word(s, "next"))
		return (scan_directed_weekday(s, 1));
	if (take_word(s, "noon"))
		return (set_once(&f->hour, 12));
	if (take_word(s, "midnight"))
		return (set_once(&f->hour, 0));
	if ((i = take_name(s, months)) != -1)
		return (set_once(&f->month, i + 1));
	if ((i = take_name(s, weekdays)) != -1)
		return (set_once(&f->weekday, i));
	if (f->has_day_word || (i = take_name(s, day_words)) == -1)
		return (scan_zone(s));
	f->has_day_word = true;
	f->days_ahead = i - 1;
	return (true);
}

static bool
scan_part(struct scanner *s)
{
	if (isdigit((unsigned char)*s->at))
		return (scan_number(s));
	/* A sign starts a UTC offset. If no time of day was given, reject a
	 * short offset, because the "-1" in "today -1" is probably not meant as
	 * a time zone. */
	if (*s->at == '+' || *s->at == '-')
		return (s->f->hour != -1 || strlen(s->at) >= strlen("+0100") ?
			scan_offset(s) :
			false);
	return (scan_word(s));
}

/* Return whether the parsed date fields are sufficient and consistent, so that
 * they identify exactly one day. */
static bool
is_complete(struct scanner *s)
{
	const struct bk_date_fields *f = s->f;

	if (f->month != -1 && f->day != -1)
		return (!f->has_day_word && f->direction == 0);
	if (f->month != -1 || (f->weekday != -1 && f->has_day_word))
		return (refuse(s,
		    "is ambiguous: it does not specify one day; write the date "
		    "as YYYY-MM-DD"));
	return (f->year == -1 && f->day == -1 &&
	    (f->has_day_word || f->weekday != -1 || f->hour != -1));
}

int
bk_date_scan(const char *text, struct bk_date_fields *f, const char **why)
{
	struct scanner s = {text, f, NULL};
	bool valid = true;

	*f = (struct bk_date_fields){.year = -1,
	    .month = -1,
	    .day = -1,
	    .weekday = -1,
	    .hour = -1};
	/* Mail headers put the name of the time zone in parentheses. */
	while (valid && *(s.at += strspn(s.at, " ,()")) != '\0')
		valid = scan_part(&s);
	valid = valid && is_complete(&s);
	if (s.why != NULL)
		*why = s.why;
	return (valid ? 0 : -1);
}
