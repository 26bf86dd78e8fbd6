/*
 * tz_file.c - reads the files of the tz database, which tzfile(5) describes.
 *
 * The C library can use another zone only through TZ, which all threads share.
 */
#include "format/time/time_zones.h"

#include "base/os/local_zone.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CACHED 16
#define FILE_MAX 8192
#define HEADER_SIZE 44
#define TYPE_SIZE 6
#define HOUR 3600

/* The counts in a header. */
enum { UT_FLAGS, STD_FLAGS, LEAPS, CHANGES, TYPES, CHARS };

struct bk_tz_file {
	char name[BK_ZONE_SIZE];
	/* The header of the 64-bit data, or NULL if the file is unusable. */
	const uint8_t *header;
	/* The rule after the last listed change, in the syntax of TZ. */
	const char *rule;
	uint8_t data[FILE_MAX];
};

static uint64_t
count(const uint8_t *header, size_t which)
{
	return (bk_be32_get(header + 20 + 4 * which));
}

static uint64_t
block_size(const uint8_t *h, uint64_t time_size)
{
	return (HEADER_SIZE + count(h, CHANGES) * (time_size + 1) +
	    count(h, TYPES) * TYPE_SIZE + count(h, CHARS) +
	    count(h, LEAPS) * (time_size + 4) + count(h, STD_FLAGS) +
	    count(h, UT_FLAGS));
}

/* Map EST5EDT and the like to the zones that they stand for. Debian 13 has files with the
 * old names only in the package tzdata-legacy. */
static const char *
canonical_name(const char *name)
{
	static const char *const links[][2] = {{"EST5EDT", "America/New_York"},
	    {"CST6CDT", "America/Chicago"}, {"MST7MDT", "America/Denver"},
	    {"PST8PDT", "America/Los_Angeles"}};

	for (size_t i = 0; i < sizeof(links) / sizeof(*links); i++)
		if (strcmp(name, links[i][0]) == 0)
			return (links[i][1]);
	return (name);
}

static void
load(struct bk_tz_file *z, const char *name)
{
	uint64_t len = 0, at, end;
	char path[PATH_MAX];
	FILE *file;

	memset(z, 0, sizeof(*z));
	bk_tz_file_path(canonical_name(name), path);
	if ((file = fopen(path, "re")) != NULL) {
		len = fread(z->data, 1, FILE_MAX - 1, file);
		(void)fclose(file);
	} else if (errno != ENOENT) {
		return;
	}
	(void)snprintf(z->name, sizeof(z->name), "%s", name);
	if (memcmp(z->data, "TZif", 4) != 0 ||
	    (at = block_size(z->data, 4)) + HEADER_SIZE > len ||
	    (end = at + block_size(z->data + at, 8)) >= len ||
	    count(z->data + at, TYPES) == 0)
		return;
	z->header = z->data + at;
	z->rule = (const char *)z->data + end;
}

const struct bk_tz_file *
bk_tz_file_find(const char *name)
{
	static struct bk_tz_file cache[CACHED];
	static size_t loads;
	struct bk_tz_file *z = cache;

	while (z < cache + CACHED && strcmp(z->name, name) != 0)
		z++;
	if (z == cache + CACHED)
		load(z = &cache[loads++ % CACHED], name);
	return (z->header != NULL ? z : NULL);
}

/* The functions below consume the parts of a rule such as CET-1CEST,M3.5.0,M10.5.0/3. */

static int
take_number(const char **p, const char *prefixes)
{
	int n = 0;

	for (*p += strspn(*p, prefixes); bk_time_is_digit(**p) && n < 100; ++*p)
		n = 10 * n + **p - '0';
	return (n);
}

/* Take a zone's name or a slash, and then optional hours and minutes as seconds. */
static int
take_duration(const char **p, int otherwise)
{
	int sign, hours;

	*p += **p == '<' ? strcspn(*p, ">") : 0;
	*p += strcspn(*p, "-0123456789,");
	if (**p == ',' || **p == '\0')
		return (otherwise);
	sign = **p == '-' ? -1 : 1;
	hours = take_number(p, "-");
	return (sign * (hours * HOUR + take_number(p, ":") * 60));
}

/* Return the local time of a change in the year of `now`. Week 5 is a month's last. */
static int64_t
take_change(const char **p, const struct tm *now)
{
	int month = take_number(p, ",M"), week = take_number(p, ".");
	struct tm tm = {.tm_year = now->tm_year,
	    .tm_mon = month - (week < 5),
	    .tm_mday = week < 5 ? 7 * week - 6 : -6};
	int64_t earliest = timegm(&tm);
	int64_t days = (take_number(p, ".") - tm.tm_wday + 7) % 7;

	return (earliest + days * 24 * HOUR + take_duration(p, 2 * HOUR));
}

static int
offset_by_rule(const char *p, time_t seconds)
{
	int standard = -take_duration(&p, 0);
	int summer = -take_duration(&p, -standard - HOUR);
	int64_t start, end;
	struct tm now = {0};

	(void)gmtime_r(&seconds, &now);
	start = take_change(&p, &now) - standard;
	end = take_change(&p, &now) - summer;
	if (start < end)
		return (seconds >= start && seconds < end ? summer : standard);
	/* In the southern hemisphere, summer time spans New Year. */
	return (seconds >= start || seconds < end ? summer : standard);
}

int
bk_tz_file_offset(const struct bk_tz_file *z, int64_t seconds)
{
	const uint8_t *times = z->header + HEADER_SIZE;
	uint64_t all = count(z->header, CHANGES), n = all, type;

	while (n > 0 && (int64_t)bk_be64_get(times + 8 * (n - 1)) > seconds)
		n--;
	if (n == all && strstr(z->rule, ",M") != NULL)
		return (offset_by_rule(z->rule + 1, (time_t)seconds));
	type = n > 0 ? times[8 * all + n - 1] % count(z->header, TYPES) : 0;
	return ((int32_t)bk_be32_get(times + 9 * all + TYPE_SIZE * type));
}
