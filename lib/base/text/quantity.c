/* quantity.c - parses and formats numbers, sizes, times and booleans. */
#include "base/text/quantity.h"

#include "base/text/text.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SECOND INT64_C(1000000000)
#define HOUR (3600 * SECOND)
#define DIGITS "0123456789"
#define TOO_LARGE "is too large"
#define MINUTES_OR_MONTHS(unit) \
	"is ambiguous: " unit " can mean minutes or months; write minutes " \
	"as in 5min, and months in days, as in 150d"
/* These units of time are refused, because their length varies. */
#define CALENDAR_UNITS "mo month months y yr year years"

struct unit {
	const char *name; /* The spelling used in output. */
	int64_t scale;
	/* The accepted spellings, separated by spaces. Letter case is
	 * ignored. */
	const char *spellings;
};

static const struct unit sizes[] = {
    {"B", 1, "b byte bytes"},
    {"k", INT64_C(1) << 10, "k kb ki kib kilobyte kilobytes"},
    {"M", INT64_C(1) << 20, "m mb mi mib megabyte megabytes"},
    {"G", INT64_C(1) << 30, "g gb gi gib gigabyte gigabytes"},
    {"T", INT64_C(1) << 40, "t tb ti tib terabyte terabytes"},
    {NULL, 0, NULL},
};

static const struct unit times[] = {
    {"ns", 1, "ns nsec nanosecond nanoseconds"},
    {"us", 1000, "us \u00b5s \u03bcs usec microsecond microseconds"},
    {"ms", 1000000, "ms msec msecs millis millisecond milliseconds"},
    {"s", SECOND, "s sec secs second seconds"},
    {"min", 60 * SECOND, "m min mins minute minutes"},
    {"h", HOUR, "h hr hrs hour hours"},
    {"d", 24 * HOUR, "d day days"},
    {"w", 168 * HOUR, "w wk wks week weeks"},
    {NULL, 0, NULL},
};

/* A decimal number and the word after it, as in "1.5 GiB". */
struct term {
	const char *whole, *fraction, *unit;
	size_t nwhole, nfraction, nunit;
};

static int
refuse(const char **why, const char *reason)
{
	*why = reason;
	return (-1);
}

/* Return whether a space-separated list contains the word, ignoring letter
 * case. */
static bool
is_listed(const char *word, size_t len, const char *list)
{
	for (size_t n; *list != '\0'; list += n + (list[n] == ' ')) {
		n = strcspn(list, " ");
		if (n == len && strncasecmp(word, list, n) == 0)
			return (true);
	}
	return (false);
}

/* Parse a number with an optional unit, such as "1.5 GiB", and advance *text.
 * The caller presets *why to a general error message. On failure, this function
 * replaces it only if it has a more specific message. */
static int
read_term(const char **text, struct term *t, const char **why)
{
	const char *at = *text + bk_text_blanks(*text);

	t->whole = at;
	t->nwhole = strspn(at, DIGITS);
	t->fraction = at + t->nwhole + (at[t->nwhole] == '.');
	t->nfraction = strspn(t->fraction, DIGITS);
	at = t->fraction + t->nfraction;
	if (t->nwhole + t->nfraction == 0)
		return (-1);
	if (*at == ',' && isdigit((unsigned char)at[1]))
		return (refuse(why,
		    "is ambiguous: a comma can mark decimals or "
		    "thousands; use a point for decimals and no "
		    "separator for thousands"));
	at += bk_text_blanks(at);
	t->unit = at;
	while (*at != '\0' && !isdigit((unsigned char)*at) &&
	    bk_text_blanks(at) == 0)
		at++;
	t->nunit = (size_t)(at - t->unit);
	*text = at + bk_text_blanks(at);
	return (0);
}

/* Return the multiplier for the unit in t, such as 1024 for "k", or 0 if the
 * unit is unknown. */
static int64_t
find_scale(const struct term *t, const struct unit *units)
{
	while (units->name != NULL &&
	    !is_listed(t->unit, t->nunit, units->spellings))
		units++;
	return (units->scale);
}

/* Multiply the number in t by `scale`, round down, and add the result to
 * *sum. */
static int
scale_term(const struct term *t, int64_t scale, int64_t *sum, const char **why)
{
	int64_t n = 0, part = 0;

	for (size_t i = 0; i < t->nwhole; i++)
		if (ckd_mul(&n, n, 10) || ckd_add(&n, n, t->whole[i] - '0'))
			return (refuse(why, TOO_LARGE));
	for (size_t i = t->nfraction; i-- > 0;)
		part = (part + (t->fraction[i] - '0') * scale) / 10;
	if (ckd_mul(&n, n, scale) || ckd_add(&n, n, part) ||
	    ckd_add(sum, *sum, n))
		return (refuse(why, TOO_LARGE));
	/* Reject a nonzero value that rounds down to 0, because 0 often means
	 * "no limit". */
	if (n == 0 && strspn(t->fraction, "0") < t->nfraction)
		return (refuse(why, "is too small"));
	return (0);
}

bool
bk_is_unit(const char *word)
{
	struct term t = {.unit = word, .nunit = strlen(word)};

	return (find_scale(&t, sizes) != 0 || find_scale(&t, times) != 0 ||
	    is_listed(t.unit, t.nunit, CALENDAR_UNITS));
}

int
bk_parse_size(const char *text, int64_t *bytes, const char **why)
{
	int64_t sum = 0, scale;
	struct term t;

	*why = "is not a size like 64k, 1M, 2G";
	if (read_term(&text, &t, why) == -1 || *text != '\0')
		return (-1);
	scale = t.nunit == 0 ? 1 : find_scale(&t, sizes);
	if (scale == 1 && t.nfraction > 0)
		return (refuse(why,
		    "is ambiguous: a number of bytes cannot have a "
		    "fraction; add a unit, as in 1.5M, or write digits "
		    "only"));
	if (scale == 0 || scale_term(&t, scale, &sum, why) == -1)
		return (-1);
	*bytes = sum;
	return (0);
}

int
bk_duration_scan(const char *text, int64_t *ns, const char **why)
{
	int64_t sum = 0, scale, previous = INT64_MAX;
	struct term t;

	do {
		if (read_term(&text, &t, why) == -1)
			return (-1);
		if (t.nunit == 1 && *t.unit == 'M' && previous != HOUR)
			return (refuse(why, MINUTES_OR_MONTHS("M")));
		if (is_listed(t.unit, t.nunit, CALENDAR_UNITS))
			return (refuse(why,
			    "is ambiguous: months and years vary in "
			    "length; write a number of days, such as 30d"));
		if (*t.unit == ':' ||
		    (t.nunit == 0 && (previous != INT64_MAX || *text != '\0')))
			return (refuse(why,
			    "is ambiguous: each part needs a unit, "
			    "as in 1h30m"));
		scale = t.nunit == 0 ? SECOND : find_scale(&t, times);
		if (scale == 0 || scale >= previous ||
		    scale_term(&t, scale, &sum, why) == -1)
			return (-1);
		previous = scale;
	} while (*text != '\0');
	*ns = sum;
	return (0);
}

int
bk_parse_time(const char *text, int64_t *ns, const char **why)
{
	*why = "is not a time like 100ms, 5s, 10m, 30d";
	return (bk_duration_scan(text, ns, why));
}

const char *
bk_limit_ambiguity(const char *text, bool is_time)
{
	const char *ignored;
	struct term t;

	/* Zero means the same in every unit. */
	if (strpbrk(text, "123456789") == NULL)
		return (NULL);
	while (read_term(&text, &t, &ignored) == 0) {
		if (t.nunit == 0)
			return (is_time ?
				"has no unit; add s, min, h, d or w, as in 7d" :
				"has no unit; add B, k, M, G or T, as in 10G");
		if (is_time && is_listed(t.unit, t.nunit, "m"))
			return (MINUTES_OR_MONTHS("m"));
	}
	return (NULL);
}

int
bk_parse_bool(const char *text, bool *value, const char **why)
{
	size_t len = strlen(text);

	if (is_listed(text, len, "yes y on true 1 enable enabled"))
		*value = true;
	else if (is_listed(text, len, "no n off false 0 disable disabled"))
		*value = false;
	else
		return (refuse(why, "is not yes or no"));
	return (0);
}

int
bk_parse_count(const char *text, int64_t *n, const char **why)
{
	char copy[64];
	struct term t;

	if ((size_t)snprintf(copy, sizeof(copy), "%s", text) < sizeof(copy) &&
	    bk_parse_int(bk_text_trim(copy), INT64_MIN, INT64_MAX, n) == 0)
		return (0);
	*why = "is not a number";
	if (read_term(&text, &t, why) == 0)
		*why = "is not a whole number; write digits only";
	return (-1);
}

/* Format n in the largest unit that divides it exactly. */
static void
print_scaled(char *out, size_t size, int64_t n, const struct unit *units)
{
	const struct unit *best = units;

	for (; units->name != NULL; units++)
		if (n != 0 && n % units->scale == 0 &&
		    units->scale > best->scale)
			best = units;
	(void)snprintf(out, size, "%" PRId64 "%s", n / best->scale, best->name);
}

void
bk_print_size(char *out, size_t size, int64_t bytes)
{
	print_scaled(out, size, bytes, sizes);
}

void
bk_human_size(int64_t bytes, char out[16])
{
	static const char units[] = "BKMGTPE";
	double v = (double)bytes;
	size_t u = 0;

	while (v >= 1024 && u + 2 < sizeof(units)) {
		v /= 1024;
		u++;
	}
	(void)snprintf(out, 16, u > 0 && v < 10 ? "%.1f%c" : "%.0f%c", v,
	    units[u]);
}

void
bk_print_time(char *out, size_t size, int64_t ns)
{
	print_scaled(out, size, ns, times);
}

int
bk_parse_int(const char *text, int64_t min, int64_t max, int64_t *out)
{
	const char *digits = text + (*text == '-');
	int base = 10;
	char *end;
	long long n;

	if (digits[0] == '0' && (digits[1] == 'x' || digits[1] == 'X')) {
		base = 16;
		digits += 2;
	}
	/* Check the digits first, because strtoll(3) also accepts blanks and a
	 * plus sign. */
	if (strspn(digits,
		base == 16 ? "0123456789abcdefABCDEF" : "0123456789") !=
		strlen(digits) ||
	    *digits == '\0')
		return (-1);
	errno = 0;
	n = strtoll(text, &end, base);
	if (errno != 0 || *end != '\0' || n < min || n > max)
		return (-1);
	*out = n;
	return (0);
}
