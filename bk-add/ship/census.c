/* census.c - sums up the state of all shipped files. */
#include "bk-add/ship/census.h"

#include "bk-add/ship/fileset_impl.h"

#include <stdlib.h>
#include <sys/param.h>

static void
count_state(const struct file *f, struct shipper_stats *stats)
{
	if (follow_is_blocked(shipper_reader(f->shipper)))
		stats->failed_files++;
	else if (f->state == DORMANT)
		stats->dormant_files++;
	else if (f->state == ACTIVE &&
	    shipper_state(f->shipper) == SHIPPER_RUNNING)
		stats->active_files++;
	else if (f->status > EXIT_FAILURE)
		stats->failed_files++;
	else if (f->state != FINISHED)
		stats->waiting_files++;
}

struct shipper_stats
fileset_census(struct fileset *set)
{
	struct shipper_stats stats = {.waiting = -1,
	    .stored_lines = set->stored_lines,
	    .has_files = true};
	struct file *f;

	if (set->pattern != NULL)
		stats.failed_files =
		    (int64_t)pattern_count_errors(set->pattern);
	RB_FOREACH(f, file_paths, &set->paths) {
		struct backlog backlog;

		if (f->shipper == NULL || f->state == ACCOUNTED)
			continue;
		count_state(f, &stats);
		backlog = follow_backlog(shipper_reader(f->shipper));
		stats.unread_bytes += backlog.bytes;
		stats.unread_age = MAX(stats.unread_age, backlog.age);
	}
	return (stats);
}
