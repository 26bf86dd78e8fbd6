/* age_limits.c - parses --age-limits, and reports a dropped limit. */
#include "bk-ledger/common/command/age_limits.h"

#include "base/log/log.h"
#include "config/opt/opt.h"

#include <string.h>

bool
age_limits_are_dropped(const char *value)
{
	if (value == NULL || strcmp(value, "keep") == 0)
		return (false);
	if (strcmp(value, "drop") != 0)
		bk_usage("--age-limits must be keep or drop");
	return (true);
}

void
age_limits_report_drop(const char *name, int64_t age_ms)
{
	bk_log(BK_LOG_WARNING,
	    "%s: the age limit was dropped; to set it again, run 'bk-ledger set --keep-time %llds %s'",
	    name, (long long)((age_ms + 999) / 1000), name);
}
