/*
 * backup_check.c - shows the time of the last good backup, and warns of a failed or
 * incomplete one since.
 *
 * The check finds no problems, because only the operator knows how old a backup may be.
 */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/health/last_backup.h"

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

static void
report_failure(struct health *h, int64_t time_ms)
{
	char date[BK_LOCAL_TIME] = "an unknown time";

	if (time_ms != LAST_BACKUP_UNREADABLE)
		bk_local_time(time_ms, false, date);
	health_number(h, HEALTH_BACKUP, "failed_ms", time_ms);
	health_warning(h, HEALTH_BACKUP, "the last backup failed at %s", date);
	health_fix(h, "journalctl -u bk-backup",
	    "on its machine, to find the cause");
	health_fix_ledger(h, "cluster dismiss backup", NULL,
	    "if the cluster needs no backups");
}

static void
report_incomplete(struct health *h, int64_t time_ms)
{
	char date[BK_LOCAL_TIME];

	bk_local_time(time_ms, false, date);
	health_number(h, HEALTH_BACKUP, "failed_ms", time_ms);
	health_number(h, HEALTH_BACKUP, "incomplete_ms", time_ms);
	health_warning(h, HEALTH_BACKUP,
	    "the last backup, at %s, is incomplete", date);
	health_fix_ledger(h, "check --deep", NULL,
	    "to find the cause, and then back up again");
}

enum bk_status
check_backup(struct survey *v)
{
	struct last_backup last;
	enum bk_status status = last_backup_read(&v->runtime->tree, &last);

	if (status != BK_OK || !last_backup_is_recorded(&last))
		return (status);
	if (last.good_ms == LAST_BACKUP_NONE)
		health_summary(v->health, HEALTH_BACKUP,
		    "no good backup is recorded");
	else if (last.good_ms == LAST_BACKUP_UNREADABLE)
		health_unknown(v->health, HEALTH_BACKUP,
		    "the time of the last good backup cannot be read");
	else
		report_time(v->health, last.good_ms);
	if (last.is_incomplete)
		report_incomplete(v->health, last.failed_ms);
	else if (last.failed_ms != LAST_BACKUP_NONE)
		report_failure(v->health, last.failed_ms);
	return (BK_OK);
}
