/* zone_names.c - knows the common abbreviations of zones, and notes the use of an unknown TZ. */
#include "format/time/time_zones.h"

#include "base/log/log.h"
#include "base/os/local_zone.h"

#include <stdlib.h>
#include <string.h>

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

bool
bk_local_zone_is_known(void)
{
	static bool is_checked, is_known;

	if (!is_checked)
		is_known = bk_tz_is_valid();
	is_checked = true;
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

void
bk_local_zone_report(bool is_fatal)
{
	static bool is_reported;

	if (!is_reported)
		bk_log(is_fatal ? BK_LOG_ERROR : BK_LOG_WARNING,
		    "TZ='%s' is not a known time zone, so %s; set TZ to a name such as Europe/Berlin, and check that tzdata is installed",
		    getenv("TZ"),
		    is_fatal ? "lines with a local time cannot be stored" :
			       "local times are read as UTC");
	is_reported = true;
}
