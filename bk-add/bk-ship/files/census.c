/* census.c - sums up the state of all shipped files. */
#include "bk-add/bk-ship/files/census.h"

#include "bk-add/bk-ship/files/fileset_impl.h"

#include <stdio.h>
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
		    (int64_t)(pattern_count_errors(set->pattern) +
			set->nclashes);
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

/* Return why the file is not being shipped, or NULL. */
static const char *
file_error(const struct file *f)
{
	const struct fileset *set = f->set;
	const struct follow *reader;
	const char *why;
	bool is_running;

	if (f->shipper == NULL || f->state == ACCOUNTED ||
	    (f->state == FINISHED && f->last_scan != set->scan))
		return (NULL);
	reader = shipper_reader(f->shipper);
	if ((why = follow_read_error(reader)) != NULL)
		return (why);
	is_running = shipper_state(f->shipper) == SHIPPER_RUNNING;
	if (f->status > EXIT_FAILURE && !is_running)
		return ("shipping this file has failed");
	if (set->pattern == NULL && follow_has_never_existed(reader))
		return ("the file has never existed");
	return (NULL);
}

static void
describe_unused(void *text, const char *operand, const char *why)
{
	(void)snprintf(text, INPUT_ERROR_SIZE, "%s: %s", operand, why);
}

bool
fileset_find_error(struct fileset *set, char text[INPUT_ERROR_SIZE])
{
	const char *path = set->all->o->source, *why = NULL;
	struct file *f;

	RB_FOREACH(f, file_paths, &set->paths)
		if (why == NULL && (why = file_error(f)) != NULL)
			path = f->path;
	if (why == NULL && set->pattern != NULL)
		why = pattern_error(set->pattern, &path);
	if (why == NULL && set->nclashes > 0)
		why = "two files have the same log name";
	*text = '\0';
	if (why == NULL && set->pattern != NULL)
		pattern_each_unused(set->pattern, describe_unused, text);
	if (*text != '\0')
		return (true);
	/* The logs of earlier runs do not show which directory their pattern named. */
	if (why == NULL && set->pattern != NULL && set->numbers == 0 &&
	    (!set->has_run_before || !pattern_has_directory(set->pattern)))
		why = "no file has matched this pattern";
	if (why != NULL)
		(void)snprintf(text, INPUT_ERROR_SIZE, "%s: %s", path, why);
	return (why != NULL);
}
