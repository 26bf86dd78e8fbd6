/* local_zone.c - checks the value of TZ, and finds the files of the tz database. */
#include "base/os/local_zone.h"

#include <errno.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The syntax of TZ in POSIX, and the names that mean UTC even without a tz database. */
#define NAME "([a-z]{3,}|<[-+a-z0-9]{3,}>)"
#define OFFSET "[-+]?[0-9]{1,2}(:[0-9]{1,2}){0,2}"
#define POSIX_ZONE NAME OFFSET "(" NAME "(" OFFSET ")?(,.*)?)?"
#define UTC_NAME "(Etc/)?(UTC|UCT|UT|GMT([-+]?0)?|Greenwich|Universal|Zulu|Z)"

void
bk_tz_file_path(const char *name, char *path)
{
	const char *dir = getenv("TZDIR");

	if (dir == NULL || *dir == '\0')
		dir = "/usr/share/zoneinfo";
	(void)snprintf(path, PATH_MAX, "%s/%s", *name == '/' ? "" : dir, name);
}

/* Return whether TZ is valid without a zone file, or true if that cannot be checked. A missing
 * /etc/localtime means UTC. */
static bool
needs_no_file(const char *tz)
{
	regex_t regex;
	int result;

	if (regcomp(&regex, "^(" POSIX_ZONE "|" UTC_NAME "|/etc/localtime)$",
		REG_EXTENDED | REG_ICASE | REG_NOSUB) != 0)
		return (true);
	result = regexec(&regex, tz, 0, NULL, 0);
	regfree(&regex);
	return (result != REG_NOMATCH);
}

/* Return whether TZ names a zone file, or true if a lack of descriptors or memory prevents the
 * check. */
static bool
may_be_zone_file(const char *tz)
{
	char path[PATH_MAX], magic[4];
	bool is_zone;
	FILE *file;

	bk_tz_file_path(tz, path);
	if ((file = fopen(path, "re")) == NULL)
		return (errno == EMFILE || errno == ENFILE || errno == ENOMEM);
	is_zone = fread(magic, sizeof(magic), 1, file) == 1 &&
	    memcmp(magic, "TZif", sizeof(magic)) == 0;
	(void)fclose(file);
	return (is_zone);
}

bool
bk_tz_is_valid(void)
{
	const char *tz = getenv("TZ");

	if (tz != NULL && *tz == ':')
		tz++;
	return (tz == NULL || *tz == '\0' || may_be_zone_file(tz) ||
	    needs_no_file(tz));
}

/* Return the zone's name within the path of its file, or else NULL. */
static const char *
name_in_path(const char *path)
{
	const char *folder = strstr(path, "/zoneinfo/");

	return (folder != NULL ? folder + strlen("/zoneinfo/") : NULL);
}

const char *
bk_tz_name(char *path)
{
	const char *tz = getenv("TZ"), *name;
	ssize_t len;

	if (tz == NULL)
		tz = "/etc/localtime";
	tz += *tz == ':';
	if (!may_be_zone_file(tz)) {
		bool is_utc = *tz == '\0' || strcmp(tz, "UTC") == 0 ||
		    strcmp(tz, "/etc/localtime") == 0;

		return (is_utc ? "UTC" : "");
	}
	name = *tz == '/' ? name_in_path(tz) : tz;
	if (name == NULL && (len = readlink(tz, path, PATH_MAX - 1)) > 0) {
		path[len] = '\0';
		name = name_in_path(path);
	}
	/* The zones in right/ count leap seconds, unlike the zones of the same name. */
	if (name == NULL || strncmp(name, "right/", strlen("right/")) == 0)
		return ("");
	return (strncmp(name, "posix/", strlen("posix/")) == 0 ?
		name + strlen("posix/") :
		name);
}
