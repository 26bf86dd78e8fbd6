/*
 * backup_check.c - shows the time of the last good backup.
 *
 * The check finds no problems, because only the operator knows how old a backup may be.
 */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/last_backup.h"

#include "base/os/clock.h"
#include "format/format.h"

#include <inttypes.h>

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (24 * 60 * MINUTE_MS)

static void
report_time(struct health *h, int64_t time_ms)
{
	int64_t age_ms = bk_wall_ms() - time_ms;
	char date[BK_LOCAL_TIME];

	bk_local_time(time_ms, false, date);
	health_number(h, HEALTH_BACKUP, "time_ms", time_ms);
	health_summary(h, HEALTH_BACKUP, "last good backup at %s", date);
	if (age_ms <= -MINUTE_MS)
		health_unknown(h, HEALTH_BACKUP,
		    ", which is in the future; check the clocks");
	else if (age_ms >= DAY_MS)
		health_note(h, HEALTH_BACKUP, ", %" PRId64 " day(s) ago",
		    age_ms / DAY_MS);
}

enum bk_status
check_backup(struct survey *v)
{
	int64_t time_ms;
	enum bk_status status = last_backup_read(&v->runtime->tree, &time_ms);

	if (status != BK_OK || time_ms == LAST_BACKUP_NONE)
		return (status);
	if (time_ms == LAST_BACKUP_UNREADABLE)
		health_unknown(v->health, HEALTH_BACKUP,
		    "the time of the last good backup cannot be read");
	else
		report_time(v->health, time_ms);
	return (BK_OK);
}
