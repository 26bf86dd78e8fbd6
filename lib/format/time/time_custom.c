/* time_custom.c - parses a time with a user's format for strptime(). */
#include "format/time/time_syntax.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define FORMAT_SIZE 128
#define TEXT_SIZE 256
#define NO_YEAR (-1900)
/* %s matches any number, so one below about 100 million is not taken. */
#define FIRST_UNIX_YEAR 1973

/* A format without its fraction and %Z, which strptime() does not interpret. */
struct plain_format {
	char text[FORMAT_SIZE];
	size_t fraction_at, zone_at;
	bool has_fraction, has_zone, has_unix_time;
};

/* The fraction may be written as in Python (%f), date(1) (%N, %3N) or Ruby (%L). */
static void
make_plain(const char *format, struct plain_format *f)
{
	size_t n = 0;

	f->has_fraction = f->has_zone = f->has_unix_time = false;
	while (*format != '\0') {
		if (*format == '%' && format[1] != '\0') {
			const char *letter =
			    format + 1 + bk_time_is_digit(format[1]);

			if (!f->has_fraction &&
			    (*letter == 'f' || *letter == 'N' ||
				*letter == 'L')) {
				f->has_fraction = true;
				f->fraction_at = n;
				format = letter + 1;
				continue;
			}
			if (!f->has_zone && *letter == 'Z') {
				f->has_zone = true;
				f->zone_at = n;
				format = letter + 1;
				continue;
			}
			f->has_unix_time |= *letter == 's';
			f->text[n++] = *format++;
			/* %z also accepts what date(1) prints for %:z. */
			format += format[0] == ':' && format[1] == 'z';
		}
		f->text[n++] = *format++;
	}
	f->text[n] = '\0';
}

/* Remove the leading digits of `text`, and return their value as a fraction in
 * milliseconds, or -1 if there are none. */
static int
cut_milliseconds(char *text)
{
	size_t n = strspn(text, "0123456789");
	int ms = 0;

	for (size_t i = 0; i < 3; i++)
		ms = 10 * ms + (i < n ? text[i] - '0' : 0);
	memmove(text, text + n, strlen(text + n) + 1);
	return (n > 0 ? ms : -1);
}

/* Return the text that follows the first `len` bytes of the format, or NULL. */
static char *
skip_format(struct plain_format f, size_t len, char *text)
{
	struct tm unused = {0};

	f.text[len] = '\0';
	return (strptime(text, f.text, &unused));
}

static bool
cut_fraction(const struct plain_format *f, char *text,
    struct bk_written_time *t)
{
	return (!f->has_fraction ||
	    ((text = skip_format(*f, f->fraction_at, text)) != NULL &&
		(t->ms = cut_milliseconds(text)) != -1));
}

/* The zone extends to a space, or to the next character of the format. */
static bool
cut_zone(const struct plain_format *f, char *text, struct bk_written_time *t)
{
	const char *end;

	if (!f->has_zone)
		return (true);
	if ((text = skip_format(*f, f->zone_at, text)) == NULL)
		return (false);
	end = text + bk_time_parse_zone(bk_text_bytes(text), t);
	end += strcspn(end, (char[]){' ', '\t', f->text[f->zone_at], '\0'});
	memmove(text, end, strlen(end) + 1);
	return (true);
}

static bool
parse(const struct plain_format *f, char *text, struct bk_written_time *t)
{
	struct tm tm = {.tm_year = NO_YEAR,
	    .tm_mon = -1,
	    .tm_gmtoff = LONG_MAX};
	bool zone_is_first =
	    f->has_zone && f->has_fraction && f->zone_at < f->fraction_at;
	char *end, *rest;

	*t = (struct bk_written_time){0};
	if ((zone_is_first && !cut_zone(f, text, t)) ||
	    !cut_fraction(f, text, t) ||
	    (!zone_is_first && !cut_zone(f, text, t)) ||
	    (end = strptime(text, f->text, &tm)) == NULL ||
	    tm.tm_year > 9999 - 1900 ||
	    (f->has_unix_time && tm.tm_year < FIRST_UNIX_YEAR - 1900))
		return (false);
	t->year = tm.tm_year + 1900;
	t->month = tm.tm_mon + 1;
	t->day = tm.tm_mday;
	t->hour = tm.tm_hour;
	t->minute = tm.tm_min;
	t->second = tm.tm_sec;
	rest = end;
	if (!f->has_fraction && (*end == '.' || *end == ',') &&
	    bk_time_is_digit(end[1]))
		t->ms = cut_milliseconds(++rest);
	if (tm.tm_gmtoff != LONG_MAX) {
		t->has_offset = true;
		t->offset = (int)tm.tm_gmtoff;
	}
	/* After a separator in the format, the rest is the message. */
	if (end > text && !t->has_offset && !f->has_zone &&
	    (bk_time_is_digit(end[-1]) || *rest == ' ' ||
		(f->has_fraction && f->text[f->fraction_at] == '\0')))
		bk_time_parse_suffix(bk_text_bytes(rest),
		    bk_time_is_digit(end[-1]) || end[-1] == '.' ||
			end[-1] == ',',
		    t);
	*end = '\0';
	t->has_offset |=
	    (end - text > 1 && end[-1] == 'Z' && !bk_time_is_letter(end[-2])) ||
	    strstr(text, "UTC") != NULL || strstr(text, "GMT") != NULL;
	return (true);
}

bool
bk_time_parse_custom(const char *format, struct bk_bytes text,
    struct bk_written_time *t)
{
	size_t len = MIN(text.len, TEXT_SIZE - 1);
	struct plain_format f;
	char copy[TEXT_SIZE];

	/* strptime() would skip the indentation of a line. */
	if (len == 0 || *text.data == '\t' ||
	    (*text.data == ' ' && *format != ' ' &&
		strncmp(format, "%e", 2) != 0))
		return (false);
	memcpy(copy, text.data, len);
	copy[len] = '\0';
	make_plain(format, &f);
	return (parse(&f, copy, t) && t->month >= 1 && t->month <= 12 &&
	    t->day >= 1);
}

/* Return a text that the conversion matches. */
static const char *
sample_of(char letter)
{
	static const struct {
		char letters[16], text[24];
	} samples[] = {{"aA", "Mon"}, {"bBh", "Jan"},
	    {"c", "Mon Jan 1 01:01:01 2001"}, {"Dx", "01/01/01"},
	    {"F", "2001-01-01"}, {"nt", " "}, {"p", "AM"}, {"r", "01:01:01 AM"},
	    {"R", "01:01"}, {"s", "1000000000"}, {"TX", "01:01:01"},
	    {"z", "+0100"}, {"Z", "UTC"}, {"%", "%"}, {"CdeHIjklmMSuwyY", "1"}};

	for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++)
		if (letter != '\0' &&
		    strchr(samples[i].letters, letter) != NULL)
			return (samples[i].text);
	return (NULL);
}

/* C libraries differ in their conversions; musl 1.2.5 lacks %F, %s and %z, for example.
 * The sample follows a year, without which %j gives no date. */
static bool
try_conversion(const char *conversion, int len, const char *sample,
    struct tm *tm)
{
	char format[FORMAT_SIZE + 3], text[TEXT_SIZE];
	const char *end;

	snprintf(format, sizeof(format), "%%Y/%.*s", len, conversion);
	snprintf(text, sizeof(text), "2001/%s", sample);
	end = strptime(text, format, tm);
	return (end != NULL && *end == '\0');
}

const char *
bk_time_check_custom(const char *format)
{
	bool has_month = false, has_day = false;
	struct plain_format f;

	if (strlen(format) >= FORMAT_SIZE)
		return ("is longer than 127 bytes");
	make_plain(format, &f);
	for (const char *p = f.text; (p = strchr(p, '%')) != NULL; p++) {
		const char *conversion = p, *sample;
		struct tm tm = {.tm_mon = -1};

		p += 1 + strspn(p + 1, "-_0EO");
		if ((sample = sample_of(*p)) == NULL)
			return (
			    "has an unknown conversion; use those of strptime(3), and one %f for a fraction");
		if (!try_conversion(conversion, (int)(p + 1 - conversion),
			sample, &tm))
			return (
			    "has a conversion that this system's C library cannot parse; see strptime(3)");
		has_month |= tm.tm_mon != -1;
		has_day |= tm.tm_mday != 0;
	}
	return (has_month && has_day ?
		NULL :
		"has no month and day; write a format such as '%d.%m.%Y %H:%M:%S.%f'");
}
