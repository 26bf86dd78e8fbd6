/* census.c - sums up the state of all shipped files. */
#include "bk-add/ship/census.h"

#include "bk-add/loss/loss.h"
#include "bk-add/ship/fileset_impl.h"

#include <stdlib.h>
#include <sys/param.h>

static void
count_state(const struct file *f, struct census *c)
{
	if (f->state == DORMANT)
		c->files[CENSUS_DORMANT]++;
	else if (f->state == ACTIVE &&
	    shipper_state(f->shipper) == SHIPPER_RUNNING)
		c->files[CENSUS_ACTIVE]++;
	else if (f->status > EXIT_FAILURE)
		c->files[CENSUS_FAILED]++;
	else if (f->state != FINISHED)
		c->files[CENSUS_WAITING]++;
}

void
fileset_census(struct fileset *set, struct census *c)
{
	struct file *f;

	*c = (struct census){.stored_lines = set->stored_lines,
	    .loss_warnings = loss_warnings()};
	RB_FOREACH(f, file_paths, &set->paths) {
		struct backlog backlog;

		if (f->shipper == NULL || f->state == ACCOUNTED)
			continue;
		count_state(f, c);
		backlog = follow_backlog(shipper_reader(f->shipper));
		c->unread_bytes += backlog.bytes;
		c->unread_age = MAX(c->unread_age, backlog.age);
	}
}
