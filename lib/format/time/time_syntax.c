/* time_syntax.c - parses the built-in time formats, independently of the locale. */
#include "format/time/time_syntax.h"

#include <string.h>

#define UNIX_DIGITS 10
#define OFFSET_HOURS_MAX 14

/*
 * A pattern covers a time up to its minutes. The letters are those of strptime(), and:
 *
 *   T  the separator of date and time     L  the severity letter of klog
 *   -  a hyphen or a dot                  _  a hyphen or a space
 *   y  an optional year and a space
 */
static const struct {
	const char *name, *pattern;
} syntaxes[] = {
    [BK_SYNTAX_NONE] = {"none", NULL},
    [BK_SYNTAX_ISO] = {"ISO 8601", "Y-m-dTH:M"},
    [BK_SYNTAX_ISO_BASIC] = {"ISO 8601 (basic)", "YmdTHM"},
    [BK_SYNTAX_SLASHES] = {"nginx error log", "Y/m/dTH:M"},
    [BK_SYNTAX_SYSLOG] = {"syslog", "b e yH:M"},
    [BK_SYNTAX_CTIME] = {"Apache error log", "a b e H:M"},
    [BK_SYNTAX_ACCESS] = {"access log", "d/b/YTH:M"},
    [BK_SYNTAX_DAY_FIRST] = {"day, month and year", "d_b_Y H:M"},
    [BK_SYNTAX_KLOG] = {"klog", "Lmd H:M"},
    [BK_SYNTAX_UNIX] = {"Unix time", NULL},
    [BK_SYNTAX_CUSTOM] = {"custom", NULL},
};

struct scanner {
	const uint8_t *at, *end;
};

static inline int
peek(const struct scanner *s, ptrdiff_t ahead)
{
	return (s->end - s->at > ahead ? s->at[ahead] : -1);
}

/* The functions below consume what they have recognized, and return whether they did. */

static inline bool
take(struct scanner *s, int c)
{
	if (peek(s, 0) != c)
		return (false);
	s->at++;
	return (true);
}

static inline bool
take_any(struct scanner *s, const char *set)
{
	while (*set != '\0')
		if (take(s, *set++))
			return (true);
	return (false);
}

static inline bool
take_number(struct scanner *s, int digits, int *value)
{
	int n = 0;

	if (s->end - s->at < digits)
		return (false);
	for (int i = 0; i < digits; i++) {
		if (!bk_time_is_digit(s->at[i]))
			return (false);
		n = 10 * n + s->at[i] - '0';
	}
	s->at += digits;
	*value = n;
	return (true);
}

/* Take one of the three-letter `names`, and return its number from 1, or 0. */
static int
take_name(struct scanner *s, const char *names)
{
	if (s->end - s->at < 3 || *s->at < 'A' || *s->at > 'Z')
		return (0);
	for (int n = 1; *names != '\0'; n++, names += 3)
		if (memcmp(s->at, names, 3) == 0) {
			s->at += 3;
			return (n);
		}
	return (0);
}

static inline bool
take_element(struct scanner *s, char element, struct bk_written_time *t)
{
	switch (element) {
	case 'Y':
		return (take_number(s, 4, &t->year) && t->year > 0);
	case 'y':
		return (!take_number(s, 4, &t->year) || take(s, ' '));
	case 'm':
		return (take_number(s, 2, &t->month));
	case 'b':
		t->month = take_name(s, "JanFebMarAprMayJunJulAugSepOctNovDec");
		return (t->month != 0);
	case 'a':
		return (take_name(s, "MonTueWedThuFriSatSun") != 0);
	case 'd':
		return (take_number(s, 2, &t->day));
	case 'e':
		(void)take(s, ' ');
		return (
		    take_number(s, 2, &t->day) || take_number(s, 1, &t->day));
	case 'H':
		(void)take(s, ' ');
		return (
		    take_number(s, 2, &t->hour) || take_number(s, 1, &t->hour));
	case 'M':
		return (take_number(s, 2, &t->minute));
	case 'T':
		return (take_any(s, "T :_-t\t"));
	case 'L':
		return (take_any(s, "IWEF"));
	case '-':
		return (take_any(s, "-."));
	case '_':
		return (take_any(s, "- "));
	default:
		return (take(s, element));
	}
}

static bool
take_head(struct scanner *s, enum bk_time_syntax syntax,
    struct bk_time_context *c, struct bk_written_time *t)
{
	const uint8_t *start = s->at;

	if (c->head_syntax == syntax && s->end - start >= c->head_len &&
	    memcmp(start, c->head, c->head_len) == 0) {
		s->at += c->head_len;
		*t = c->head_time;
		return (true);
	}
	*t = (struct bk_written_time){0};
	for (const char *p = syntaxes[syntax].pattern; *p != '\0'; p++)
		if (!take_element(s, *p, t))
			return (false);
	if (t->month < 1 || t->month > 12 || t->day < 1 || t->day > 31 ||
	    t->hour > 23 || t->minute > 59)
		return (false);
	c->head_syntax = (uint8_t)syntax;
	c->head_len = (uint8_t)(s->at - start);
	memcpy(c->head, start, c->head_len);
	c->head_time = *t;
	return (true);
}

/* Take the digits of a fraction, and return their number. */
static inline int
take_milliseconds(struct scanner *s, int *ms)
{
	static const int weights[] = {100, 10, 1};
	int n = 0;

	for (; bk_time_is_digit(peek(s, 0)); s->at++, n++)
		if (n < 3)
			*ms += weights[n] * (*s->at - '0');
	return (n);
}

/* After a space, "-05" could begin the message, so an offset needs its minutes or
 * the bracket that PostgreSQL prints next. */
static bool
take_offset(struct scanner *s, bool is_detached, int *offset)
{
	int sign = peek(s, 0) == '-' ? -1 : 1, hours, minutes = 0;

	if (!take_any(s, "+-") || !take_number(s, 2, &hours))
		return (false);
	(void)take(s, ':');
	if ((!take_number(s, 2, &minutes) && is_detached &&
		peek(s, 1) != '[') ||
	    hours > OFFSET_HOURS_MAX || minutes > 59 ||
	    bk_time_is_digit(peek(s, 0)) || bk_time_is_letter(peek(s, 0)))
		return (false);
	*offset = sign * (hours * 60 + minutes) * 60;
	return (true);
}

static void
take_zone(struct scanner *s, struct bk_written_time *t)
{
	struct scanner zone = *s;
	bool is_detached = take(&zone, ' ');

	if (take(&zone, 'Z') || (!is_detached && take(&zone, 'z'))) {
		t->has_offset =
		    !is_detached || !bk_time_is_letter(peek(&zone, 0));
	} else if (take_name(&zone, "UTCGMT") != 0) {
		t->has_offset = !bk_time_is_letter(peek(&zone, 0));
		(void)take_offset(&zone, false, &t->offset);
	} else {
		t->has_offset = take_offset(&zone, is_detached, &t->offset);
	}
	if (t->has_offset)
		*s = zone;
}

void
bk_time_parse_zone(struct bk_bytes text, struct bk_written_time *t)
{
	take_zone(&(struct scanner){text.data, text.data + text.len}, t);
}

static inline void
take_am_or_pm(struct scanner *s, struct bk_written_time *t)
{
	if (peek(s, 2) != 'M' || s->at[0] != ' ' ||
	    (s->at[1] != 'A' && s->at[1] != 'P') ||
	    bk_time_is_letter(peek(s, 3)) || bk_time_is_digit(peek(s, 3)) ||
	    t->hour < 1 || t->hour > 12)
		return;
	t->hour = t->hour % 12 + (s->at[1] == 'P' ? 12 : 0);
	s->at += 3;
}

/* date(1) prints the name of the local zone before the year. */
static bool
take_final_year(struct scanner *s, struct bk_written_time *t)
{
	while (peek(s, 0) == ' ' || (peek(s, 0) >= 'A' && peek(s, 0) <= 'Z'))
		s->at++;
	return (take_element(s, 'Y', t) && !bk_time_is_digit(peek(s, 0)));
}

/* Take seconds, milliseconds, microseconds or nanoseconds from 2001 to 2065. */
static bool
take_unix(struct scanner *s, struct bk_written_time *t)
{
	int billions, rest, digits;

	if (!take_number(s, 1, &billions) || billions < 1 || billions > 2 ||
	    !take_number(s, UNIX_DIGITS - 1, &rest))
		return (false);
	*t = (struct bk_written_time){.year = 1970,
	    .month = 1,
	    .day = 1,
	    .second = billions * INT64_C(1000000000) + rest,
	    .has_offset = true};
	digits = take_milliseconds(s, &t->ms);
	if (digits == 0 && take(s, '.'))
		(void)take_milliseconds(s, &t->ms);
	return (
	    digits % 3 == 0 && digits <= 9 && !bk_time_is_letter(peek(s, 0)));
}

bool
bk_time_parse(enum bk_time_syntax syntax, struct bk_bytes text,
    struct bk_time_context *c, struct bk_written_time *t)
{
	struct scanner s;
	int second = 0;

	if (text.len == 0)
		return (false);
	s = (struct scanner){text.data, text.data + text.len};
	if (syntax == BK_SYNTAX_UNIX)
		return (take_unix(&s, t));
	if (!take_head(&s, syntax, c, t))
		return (false);
	if ((syntax == BK_SYNTAX_ISO_BASIC || take(&s, ':')) &&
	    take_number(&s, 2, &second)) {
		if (bk_time_is_digit(peek(&s, 1)) && take_any(&s, ".,"))
			(void)take_milliseconds(&s, &t->ms);
	} else if (syntax != BK_SYNTAX_ISO) {
		return (false);
	}
	if ((t->second = second) > 60 || bk_time_is_digit(peek(&s, 0)))
		return (false);
	take_am_or_pm(&s, t);
	take_zone(&s, t);
	return (syntax != BK_SYNTAX_CTIME || take_final_year(&s, t));
}

const char *
bk_time_syntax_name(enum bk_time_syntax syntax)
{
	return (syntaxes[syntax].name);
}
