/* time_syntax.c - parses the built-in time formats, independently of the locale. */
#include "format/time/time_syntax.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#define UNICODE_MINUS "\xe2\x88\x92"
#define UNIX_DIGITS 10
#define OFFSET_HOURS_MAX 14

/*
 * A pattern covers a time up to its minutes. The letters are those of strptime(), and:
 *
 *   T  the separator of date and time     L  the severity letter of klog
 *   -  a hyphen or a dot                  _  a hyphen or a space
 *   y  an optional year and a space       G  the optional tag of Gin
 *   n  a month of one or two digits       C  a year from 1970 to 2099
 *   S  like T, or ", " or " - "           z  a year of two digits
 *   #  the label in MySQL's slow log      U  the ten digits of a Unix time
 *
 * A pattern ends with "H:M" or begins with eight digits, except that of Log4j2. That format and
 * Unix time have parsers of their own, so their patterns serve only time_prefilter.c.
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
    [BK_SYNTAX_YEAR_FIRST] = {"year, month and day", "Y_b_e H:M"},
    [BK_SYNTAX_JAVA] = {"java.util.logging", "b e, Y H:M"},
    [BK_SYNTAX_GIN] = {"Gin", "GY/m/d - H:M"},
    [BK_SYNTAX_DOTTED] = {"dotted date", "e.n.CSH:M"},
    [BK_SYNTAX_MYSQL] = {"MySQL slow log", "#Y-m-dTH:M"},
    [BK_SYNTAX_MARIADB] = {"MariaDB slow log", "#zmd H:M"},
    [BK_SYNTAX_GLOG] = {"glog", "LYmd H:M"},
    [BK_SYNTAX_KLOG] = {"klog", "Lmd H:M"},
    [BK_SYNTAX_LOG4J] = {"Log4j2 instant", "{"},
    [BK_SYNTAX_UNIX] = {"Unix time", "U"},
    [BK_SYNTAX_CUSTOM] = {"custom", NULL},
};

/* Only these words are zones, because a word such as GET or ALERT begins a message. */
static const char abbreviations[] =
    " ACDT ACST ADT AEDT AEST AKDT AKST ART AST AWST BRST BRT BST CAT CDT"
    " CEST CET CLST CLT COT CST ChST EAT EDT EEST EET EST GST HDT HKT HST"
    " ICT IDT IRST IST JST KST MDT MEST MESZ MET MEZ MSD MSK MST MYT NDT"
    " NPT NST NZDT NZST PDT PHT PKT PST SAST SGT SST TRT UYT VET WAT WEST"
    " WET WIB WIT WITA ";
static const char areas[] =
    " Africa America Antarctica Arctic Asia Atlantic Australia Brazil"
    " Canada Chile Etc Europe Indian Mexico Pacific US ";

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
take_text(struct scanner *s, const char *text)
{
	size_t len = strlen(text);

	if ((size_t)(s->end - s->at) < len || memcmp(s->at, text, len) != 0)
		return (false);
	s->at += len;
	return (true);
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
	case 'C':
		return (take_number(s, 4, &t->year) && t->year >= 1970 &&
		    t->year < 2100);
	case 'z':
		return (take_number(s, 2, &t->year) && (t->year += 2000) > 0);
	case 'n':
		return (take_number(s, 2, &t->month) ||
		    take_number(s, 1, &t->month));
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
		t->has_short_hour = !take_number(s, 2, &t->hour);
		return (!t->has_short_hour || take_number(s, 1, &t->hour));
	case 'M':
		return (take_number(s, 2, &t->minute));
	case '#':
		return (take_text(s, "# Time: "));
	case 'S':
		return (take_text(s, ", ") || take_text(s, " - ") ||
		    take_any(s, BK_TIME_SEPARATORS));
	case 'T':
		return (take_any(s, BK_TIME_SEPARATORS));
	case 'G':
		(void)take_text(s, "GIN] ");
		return (true);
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

const char *
bk_time_element_shapes(char element)
{
	static const char *const shapes[CHAR_MAX + 1] = {['Y'] = "9999",
	    ['y'] = "|9999 ",
	    ['C'] = "9999",
	    ['z'] = "99",
	    ['n'] = "9|99",
	    ['m'] = "99",
	    ['b'] = "Aaa",
	    ['a'] = "Aaa",
	    ['d'] = "99",
	    ['e'] = "9|99| 9| 99",
	    ['H'] = "9|99| 9| 99",
	    ['M'] = "99",
	    ['#'] = "# Time: ",
	    ['S'] = ", | - |*",
	    ['T'] = "*",
	    ['G'] = "|GIN] ",
	    ['L'] = "A",
	    ['-'] = "*",
	    ['_'] = "*",
	    ['U'] = "9999999999"};

	return (shapes[(uint8_t)element]);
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
	c->saw_month_first |= syntax == BK_SYNTAX_DOTTED && t->month > 12;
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

/* After a colon, only three digits are a fraction, and not those of an IP address. */
static bool
take_colon_of_fraction(struct scanner *s)
{
	struct scanner z = *s;
	int ms;

	return (take(&z, ':') && take_number(&z, 3, &ms) &&
	    !take_any(&z, ".:0123456789") && take(s, ':'));
}

/* Return whether a word or number goes on, as after the "pm" of pm2 or pm.max_children. */
static bool
continues(struct scanner s)
{
	(void)take_any(&s, "-./_=");
	return (
	    bk_time_is_letter(peek(&s, 0)) || bk_time_is_digit(peek(&s, 0)));
}

/* Hours such as -03 are an offset at the end of a field, or before the bracket that
 * PostgreSQL prints next. Elsewhere they could begin the message. */
static bool
ends_field(struct scanner s)
{
	return (take_any(&s, "]\"") || take_text(&s, " [") ||
	    take_text(&s, ",\"") || take_text(&s, ",,"));
}

enum zone_place {
	DETACHED, /* After a space or bracket, where the message may begin. */
	ATTACHED, /* Directly after the time. */
	EXPECTED, /* Where the format has a zone. */
};

/* Return whether a fraction or unit follows a number, as in -03.5 or +05%. */
static bool
is_quantity(struct scanner s)
{
	return (continues(s) || peek(&s, 0) == '%' || peek(&s, 0) > '~');
}

/* No zone has the offset -1234 or +00:30. Newfoundland has -02:30 in summer. */
static bool
may_be_zone(int hours, int minutes, bool is_padded)
{
	return (minutes == 0 || (is_padded && hours == -2 && minutes == 30) ||
	    (minutes % 15 == 0 && (hours < -2 || hours > 2)));
}

static bool
take_offset(struct scanner *s, enum zone_place place, struct bk_written_time *t)
{
	int sign = peek(s, 0) == '+' || peek(s, 0) == '\\' ? 1 : -1, hours,
	    minutes = 0;
	struct scanner z = *s, rest, next;
	bool is_padded;

	/* .NET escapes a plus sign in JSON. */
	if ((!take_any(&z, "+-") && !take_text(&z, UNICODE_MINUS) &&
		!take_text(&z, "\\u002B") && !take_text(&z, "\\u002b")) ||
	    (!(is_padded = take_number(&z, 2, &hours)) &&
		!take_number(&z, 1, &hours)) ||
	    hours > OFFSET_HOURS_MAX)
		return (false);
	next = rest = z;
	(void)take(&rest, ':');
	if (take_number(&rest, 2, &minutes) && minutes < 60 &&
	    (place != DETACHED ||
		may_be_zone(sign * hours, minutes, is_padded))) {
		z = rest;
		(void)take_text(&z, ":00");
	} else if ((place == DETACHED &&
		       (!is_padded || is_quantity(z) ||
			   (rest.at - z.at == 3 && !continues(rest)))) ||
	    (place == ATTACHED && !is_padded && sign < 0)) {
		return (false);
	} else if (place == DETACHED && !ends_field(z) &&
	    (hours >= 10 || (take(&next, ' ') && continues(next)))) {
		/* Treat the hours as an abbreviation, as the tz database does with -03. */
		memcpy(t->zone, s->at, (size_t)(z.at - s->at));
		return (false);
	} else {
		minutes = 0;
	}
	if (bk_time_is_digit(peek(&z, 0)) || bk_time_is_letter(peek(&z, 0)))
		return (false);
	/* A message may begin with -05, or with a duration such as (+01:00). */
	if (place == DETACHED && !t->has_offset &&
	    (z.at <= next.at ? !ends_field(z) :
			       s->at[-1] == '(' && z.at[-3] == ':'))
		t->offset_suffix = BK_SUFFIX_DOUBTFUL;
	t->offset = sign * (hours * 60 + minutes) * 60;
	*s = z;
	return (t->has_offset = true);
}

static bool
is_listed(const char *list, const uint8_t *word, size_t len)
{
	char key[BK_ZONE_SIZE + 2] = " ";

	memcpy(key + 1, word, len);
	key[len + 1] = ' ';
	return (strstr(list, key) != NULL);
}

static bool
take_zone_name(struct scanner *s, enum zone_place place,
    struct bk_written_time *t)
{
	struct scanner z = {s->at,
	    s->at + MIN(s->end - s->at, BK_ZONE_SIZE - 1)};
	size_t len;

	while (bk_time_is_letter(peek(&z, 0)))
		z.at++;
	if ((len = (size_t)(z.at - s->at)) == 0)
		return (false);
	if (place == EXPECTED ||
	    (peek(&z, peek(&z, 0) == '\\') == '/' &&
		is_listed(areas, s->at, len)) ||
	    (len == 3 && peek(&z, 3) == 'T' &&
		is_listed(" EST5EDT CST6CDT MST7MDT PST8PDT ", s->at, 7))) {
		while (peek(&z, 0) == '+' ||
		    (peek(&z, 0) == '\\' && peek(&z, 1) == '/') ||
		    (continues(z) && *z.at != '.' && *z.at != '='))
			z.at++;
	} else if (len > 4 ||
	    !take_any(&(struct scanner){z.at - 1, z.at}, "TABDKZ") ||
	    continues(z) || !is_listed(abbreviations, s->at, len)) {
		/* The last letter rules out the usual severities without a search. */
		return (false);
	}
	/* PHP escapes slashes in JSON. */
	for (char *out = t->zone; s->at < z.at; s->at++)
		if (*s->at != '\\')
			*out++ = (char)*s->at;
	return (true);
}

static inline void
take_zone(struct scanner *s, bool is_expected, struct bk_written_time *t)
{
	struct scanner z = *s;
	bool is_detached = take(&z, ' '), in_brackets = take(&z, '[');
	enum zone_place place;

	/* A second space may precede an offset such as +0200. */
	is_detached |= in_brackets ||
	    (bk_time_is_digit(peek(&z, 5)) && bk_time_is_digit(peek(&z, 2)) &&
		take(&z, ' ')) ||
	    take(&z, '(') ||
	    (bk_time_is_digit(peek(&z, 5)) &&
		(peek(&z, 2) == '0' || peek(&z, 4) == ':') && take(&z, '\t'));
	place = is_expected ? EXPECTED : is_detached ? DETACHED : ATTACHED;
	if (!is_detached && take_any(&z, "Zz")) {
		t->has_offset = true;
	} else if (!in_brackets && take(&z, 'Z')) {
		t->has_offset = !continues(z);
	} else if (take_text(&z, "UTC") || take_text(&z, "GMT")) {
		struct scanner rest = z;

		t->has_offset =
		    !bk_time_is_letter(peek(&z, 0)) && peek(&z, 0) != '_';
		if (take_offset(&rest, take(&rest, ' ') ? DETACHED : EXPECTED,
			t))
			z = rest;
	} else if (bk_time_is_letter(peek(&z, 0))) {
		if (!take_zone_name(&z, place, t))
			return;
		*s = z;
		/* PostgreSQL prints a bracket after its zone. */
		t->zone_may_be_text = place == DETACHED &&
		    !(peek(&z, 0) == ' ' && peek(&z, 1) == '[');
		/* An offset may follow the name, as in PST -0800. */
		if (!is_expected && take(&z, ' ') &&
		    bk_time_is_digit(peek(&z, 4)))
			(void)take_offset(&z, DETACHED, t);
	} else if (!in_brackets) {
		(void)take_offset(&z, place, t);
	}
	if (t->has_offset)
		*s = z;
}

/* In syslog, the word before a tag such as "sshd[7]:" is a host, even if it is "pm". */
static bool
precedes_tag(struct scanner s)
{
	if (!take(&s, ' '))
		return (false);
	while (peek(&s, 1) > ' ')
		s.at++;
	return (peek(&s, 0) == ':');
}

/* Java 20 and later write a narrow no-break space before AM and PM. */
static inline bool
take_am_or_pm(struct scanner *s, struct bk_written_time *t)
{
	struct scanner z = *s;
	int letter;

	(void)(take(&z, ' ') || take_text(&z, "\xe2\x80\xaf") ||
	    take_text(&z, "\xc2\xa0"));
	if ((letter = peek(&z, 0) | 0x20) != 'a' && letter != 'p')
		return (false);
	z.at++;
	if (!(take(&z, 'M') || take_text(&z, ".M.") || take_text(&z, ".m.") ||
		(take(&z, 'm') && !continues(z) &&
		    (t->year != 0 || !precedes_tag(z)))) ||
	    bk_time_is_letter(peek(&z, 0)) || bk_time_is_digit(peek(&z, 0)))
		return (false);
	if ((t->has_pm = t->hour >= 1 && t->hour <= 12))
		t->pm_shift = 12 * ((letter == 'p') - (t->hour == 12));
	t->hour += t->pm_shift;
	/* A message may begin with "am start" or "PM: suspend". */
	if (*s->at == ' ' && z.at < z.end && strchr("]\"\r", *z.at) == NULL) {
		if (z.at[-1] == 'm' && !t->has_short_hour)
			t->pm_suffix = BK_SUFFIX_DOUBTFUL;
		else if (*z.at == ':')
			t->pm_suffix = BK_SUFFIX_LIKELY;
	}
	*s = z;
	return (true);
}

void
bk_time_parse_suffix(struct bk_bytes text, bool allows_pm,
    struct bk_written_time *t)
{
	struct scanner s = {text.data, text.data + text.len};

	if (allows_pm)
		(void)take_am_or_pm(&s, t);
	take_zone(&s, false, t);
}

size_t
bk_time_parse_zone(struct bk_bytes text, struct bk_written_time *t)
{
	struct scanner s = {text.data, text.data + text.len};

	take_zone(&s, true, t);
	return ((size_t)(s.at - text.data));
}

/* date(1) prints the zone before the year, and Git prints it after the year. */
static bool
take_final_year(struct scanner *s, struct bk_written_time *t)
{
	while (peek(s, 0) == ' ' || (peek(s, 0) >= 'A' && peek(s, 0) <= 'Z'))
		s->at++;
	if (!take_element(s, 'Y', t) || bk_time_is_digit(peek(s, 0)))
		return (false);
	if (!t->has_offset && *t->zone == '\0')
		take_zone(s, false, t);
	return (true);
}

/* After a time of syslog, a number could begin the message, unless a zone follows it. */
static void
take_year_and_zone(struct scanner s, struct bk_written_time *t)
{
	struct bk_written_time full = *t;

	if (!take_final_year(&s, &full))
		return;
	if (full.has_offset != t->has_offset || *full.zone != *t->zone)
		*t = full;
	else
		t->possible_year = full.year;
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

/* Take `text`, which may have spaces around it. */
static bool
take_token(struct scanner *s, const char *text)
{
	bool is_taken;

	(void)take(s, ' ');
	is_taken = take_text(s, text);
	(void)take(s, ' ');
	return (is_taken);
}

static bool
take_nanoseconds(struct scanner *s, int *nanos)
{
	int digit;

	if (!take_token(s, "\"nanoOfSecond\"") || !take_token(s, ":"))
		return (false);
	for (int i = 0; i < 9 && take_number(s, 1, &digit); i++)
		*nanos = 10 * *nanos + digit;
	return (true);
}

/* Take {"epochSecond":1615295107,"nanoOfSecond":5000000}, with the keys in either order. */
static bool
take_instant(struct scanner *s, struct bk_written_time *t)
{
	int nanos = 0;

	if (!take(s, '{') ||
	    (take_nanoseconds(s, &nanos) && !take_token(s, ",")) ||
	    !take_token(s, "\"epochSecond\"") || !take_token(s, ":") ||
	    !take_unix(s, t))
		return (false);
	if (nanos == 0 && take_token(s, ","))
		(void)take_nanoseconds(s, &nanos);
	t->ms = nanos / 1000000;
	return (true);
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
	if (syntax == BK_SYNTAX_LOG4J)
		return (take_instant(&s, t));
	if (!take_head(&s, syntax, c, t))
		return (false);
	if ((syntax == BK_SYNTAX_ISO_BASIC || take(&s, ':')) &&
	    take_number(&s, 2, &second)) {
		if (bk_time_is_digit(peek(&s, 1)) &&
		    (take_any(&s, ".,") || take_colon_of_fraction(&s)))
			(void)take_milliseconds(&s, &t->ms);
	} else if (syntax != BK_SYNTAX_ISO && syntax != BK_SYNTAX_DOTTED) {
		return (false);
	} else {
		t->lacks_seconds = true;
	}
	if ((t->second = second) > 60 || bk_time_is_digit(peek(&s, 0)))
		return (false);
	/* This shortcut covers the most common endings. */
	if (syntax != BK_SYNTAX_CTIME && syntax != BK_SYNTAX_JAVA &&
	    (s.at == s.end || (t->has_offset = take(&s, 'Z'))))
		return (true);
	/* Java's hour is unknown if PM is translated. */
	if (!take_am_or_pm(&s, t) && syntax == BK_SYNTAX_JAVA)
		return (false);
	if (syntax == BK_SYNTAX_CTIME || syntax == BK_SYNTAX_JAVA)
		t->pm_suffix = BK_SUFFIX_CLEAR;
	take_zone(&s, syntax == BK_SYNTAX_CTIME, t);
	t->zone_may_be_host = t->zone_may_be_text &&
	    syntax == BK_SYNTAX_SYSLOG && bk_time_is_letter(peek(&s, 1)) &&
	    precedes_tag(s);
	if (syntax == BK_SYNTAX_SYSLOG && t->year == 0 && peek(&s, 1) == '2' &&
	    (peek(&s, 5) <= ' ' || (peek(&s, 5) == ':' && peek(&s, 6) == ' ') ||
		peek(&s, 5) == ']'))
		take_year_and_zone(s, t);
	return (syntax != BK_SYNTAX_CTIME || take_final_year(&s, t));
}

const char *
bk_time_syntax_name(enum bk_time_syntax syntax)
{
	return (syntaxes[syntax].name);
}

const char *
bk_time_pattern(enum bk_time_syntax syntax)
{
	return (syntaxes[syntax].pattern);
}
