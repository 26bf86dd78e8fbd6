/* time_custom.c - parses a time with a user's format for strptime(). */
#include "format/time/time_syntax.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define FORMAT_SIZE 128
#define TEXT_SIZE 256
#define NO_YEAR (-1900)
/* %s matches any number, so one below about 100 million is not taken. */
#define FIRST_UNIX_YEAR 1973

/* A format without its fraction, which strptime() does not know. */
struct plain_format {
	char text[FORMAT_SIZE];
	size_t fraction_at;
	bool has_fraction, has_unix_time;
};

/* The fraction may be written as in Python (%f), date(1) (%N, %3N) or Ruby (%L). */
static void
remove_fraction(const char *format, struct plain_format *f)
{
	size_t n = 0;

	f->has_fraction = f->has_unix_time = false;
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

static int
cut_fraction(struct plain_format f, char *text)
{
	struct tm unused = {0};

	f.text[f.fraction_at] = '\0';
	text = strptime(text, f.text, &unused);
	return (text != NULL ? cut_milliseconds(text) : -1);
}

static bool
parse(const struct plain_format *f, char *text, struct bk_written_time *t)
{
	struct tm tm = {.tm_year = NO_YEAR,
	    .tm_mon = -1,
	    .tm_gmtoff = LONG_MAX};
	int ms = f->has_fraction ? cut_fraction(*f, text) : 0;
	struct bk_written_time zone = {0};
	char *end, *rest;

	if (ms == -1 || (end = strptime(text, f->text, &tm)) == NULL ||
	    tm.tm_year > 9999 - 1900 ||
	    (f->has_unix_time && tm.tm_year < FIRST_UNIX_YEAR - 1900))
		return (false);
	rest = end;
	if (!f->has_fraction && (*end == '.' || *end == ',') &&
	    bk_time_is_digit(end[1]))
		ms = cut_milliseconds(++rest);
	/* After a separator in the format, the rest is the message. */
	if (end > text &&
	    (bk_time_is_digit(end[-1]) || *rest == ' ' ||
		(f->has_fraction && f->text[f->fraction_at] == '\0')))
		bk_time_parse_zone(bk_text_bytes(rest), &zone);
	if (tm.tm_gmtoff == LONG_MAX && zone.has_offset)
		tm.tm_gmtoff = zone.offset;
	*end = '\0';
	if (tm.tm_gmtoff == LONG_MAX &&
	    ((end - text > 1 && end[-1] == 'Z' &&
		 !bk_time_is_letter(end[-2])) ||
		strstr(text, "UTC") != NULL || strstr(text, "GMT") != NULL))
		tm.tm_gmtoff = 0;
	*t = (struct bk_written_time){.year = tm.tm_year + 1900,
	    .month = tm.tm_mon + 1,
	    .day = tm.tm_mday,
	    .hour = tm.tm_hour,
	    .minute = tm.tm_min,
	    .second = tm.tm_sec,
	    .ms = ms,
	    .has_offset = tm.tm_gmtoff != LONG_MAX};
	t->offset = t->has_offset ? (int)tm.tm_gmtoff : 0;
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
	remove_fraction(format, &f);
	return (parse(&f, copy, t) && t->month >= 1 && t->month <= 12 &&
	    t->day >= 1);
}

const char *
bk_time_check_custom(const char *format)
{
	bool has_month = false, has_day = false;
	struct plain_format f;

	if (strlen(format) >= FORMAT_SIZE)
		return ("is longer than 127 bytes");
	remove_fraction(format, &f);
	for (const char *p = f.text; (p = strchr(p, '%')) != NULL; p++) {
		p += 1 + strspn(p + 1, "-_0EO");
		if (*p == '\0' ||
		    strchr("%aAbBcCdDeFhHIjklmMnprRsStTuwxXyYzZ", *p) == NULL)
			return (
			    "has an unknown conversion; use those of strptime(3), and one %f for a fraction");
		has_month |= strchr("bBhmcDFjsx", *p) != NULL;
		has_day |= strchr("decDFjsx", *p) != NULL;
	}
	return (has_month && has_day ?
		NULL :
		"has no month and day; write a format such as '%d.%m.%Y %H:%M:%S.%f'");
}
