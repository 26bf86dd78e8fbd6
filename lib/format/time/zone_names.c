/* zone_names.c - knows the common abbreviations of zones, and checks the value of TZ. */
#include "format/time/time_zones.h"

#include <errno.h>
#include <limits.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The syntax of TZ in POSIX, and the names that mean UTC even without a tz database. */
#define NAME "([a-z]{3,}|<[-+a-z0-9]{3,}>)"
#define OFFSET "[-+]?[0-9]{1,2}(:[0-9]{1,2}){0,2}"
#define POSIX_ZONE NAME OFFSET "(" NAME "(" OFFSET ")?(,.*)?)?"
#define UTC_NAME "(Etc/)?(UTC|UCT|UT|GMT([-+]?0)?|Greenwich|Universal|Zulu|Z)"

static bool is_missing;

bool
bk_zone_abbreviation_offset(const char *name, int *offset)
{
	/* This leaves out ambiguous abbreviations, and ordinary words such as WEST and CAT. */
	static const struct {
		char name[5];
		short minutes;
	} zones[] = {{"HST", -600}, {"AKST", -540}, {"AKDT", -480},
	    {"PST", -480}, {"PDT", -420}, {"MST", -420}, {"MDT", -360},
	    {"CDT", -300}, {"EST", -300}, {"EDT", -240}, {"BRT", -180},
	    {"BST", 60}, {"CET", 60}, {"CEST", 120}, {"EET", 120},
	    {"EEST", 180}, {"SAST", 120}, {"MSK", 180}, {"PKT", 300},
	    {"WIB", 420}, {"HKT", 480}, {"SGT", 480}, {"AWST", 480},
	    {"JST", 540}, {"KST", 540}, {"ACST", 570}, {"ACDT", 630},
	    {"AEST", 600}, {"AEDT", 660}, {"NZST", 720}, {"NZDT", 780}};

	for (size_t i = 0; i < sizeof(zones) / sizeof(*zones); i++)
		if (strcmp(name, zones[i].name) == 0) {
			*offset = zones[i].minutes * 60;
			return (true);
		}
	return (false);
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
bk_local_zone_is_known(void)
{
	static bool is_checked, is_known;
	const char *tz;

	if (is_checked)
		return (is_known);
	if ((tz = getenv("TZ")) != NULL && *tz == ':')
		tz++;
	is_checked = true;
	is_known = tz == NULL || *tz == '\0' || may_be_zone_file(tz) ||
	    needs_no_file(tz);
	return (is_known);
}

void
bk_local_zone_use(void)
{
	is_missing = !bk_local_zone_is_known();
}

bool
bk_local_zone_is_missing(void)
{
	return (is_missing);
}
