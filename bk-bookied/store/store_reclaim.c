/*
 * store_reclaim.c - background tasks that count the live data in each entry log
 * and remove the unused logs.
 */
#include "bk-bookied/store/store_tidy.h"

#include "base/log.h"
#include "bk-bookied/jobs/reclaim.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define COUNT_SHARE 20 /* Pause 20 times the duration of a count. */

struct counting {
	struct chore chore; /* This member must be the first. */
	struct usage usage;
	size_t removed;
	int64_t took;
};

static void
count_run(struct bk_job *job)
{
	struct counting *c = (struct counting *)(void *)job;
	struct chore *chore = &c->chore;
	int64_t began = bk_clock_now();

	if (usage_count(&c->usage, chore->set, chore->s->logs, &chore->gone,
		chore_pause, chore->s) == -1 ||
	    reclaim_logs(&c->usage, chore->s->logs, &c->removed, chore_pause,
		chore->s) == -1)
		chore->error = errno;
	c->took = bk_clock_now() - began;
}

static void
take_count(struct store *s, struct counting *c)
{
	struct store_tidy *t = s->tidy;

	s->figures.live_bytes = c->usage.live;
	usage_fini(&t->usage);
	t->usage = c->usage;
	t->count_error = 0;
	c->usage = (struct usage){0};
	if (c->removed > 0)
		bk_log(BK_LOG_INFO,
		    "removed %zu entry logs that hold no live data",
		    c->removed);
}

/* Every deletion triggers another count, so log a repeated error only once. */
static void
count_failed(struct store_tidy *t, int error)
{
	if (error == ECANCELED || error == t->count_error)
		return;
	t->count_error = error;
	bk_log(BK_LOG_WARNING, "cannot remove unused entry logs: %s",
	    error == EBADMSG ? "an index file is damaged" : strerror(error));
}

static void
count_done(struct bk_job *job)
{
	struct counting *c = (struct counting *)(void *)job;
	struct store *s = c->chore.s;
	struct store_tidy *t = s->tidy;

	chore_end(&c->chore);
	if (job->was_run && c->chore.error == 0)
		take_count(s, c);
	else if (job->was_run)
		count_failed(t, c->chore.error);
	t->count_pause = BK_SECOND + c->took * COUNT_SHARE;
	if (t->count_asked && !s->is_closing)
		bk_timer_set(t->count, t->count_pause);
	usage_fini(&c->usage);
	chore_fini(&c->chore);
	free(c);
	tidy_next(s);
}

bool
tidy_count(struct store *s)
{
	struct store_tidy *t = s->tidy;
	struct counting *c;

	if (!t->count_due)
		return (false);
	t->count_due = false;
	c = calloc(1, sizeof(*c));
	if (c != NULL && chore_init(&c->chore, s, count_run, count_done) == 0) {
		if (chore_start(&c->chore) == 0) {
			t->count_asked = c->chore.is_partial;
			return (true);
		}
		chore_fini(&c->chore);
	}
	free(c);
	bk_timer_set(t->count, t->count_pause);
	return (false);
}

/* Removing logs that were replaced. */

struct dropping {
	struct chore chore; /* This member must be the first. */
	size_t n;
	uint32_t logs[];
};

static void
drop_run(struct bk_job *job)
{
	struct dropping *d = (struct dropping *)(void *)job;

	for (size_t i = 0; i < d->n && chore_pause(d->chore.s); i++)
		if (logs_remove(d->chore.s->logs, d->logs[i]) == -1)
			d->chore.error = errno;
}

static void
drop_done(struct bk_job *job)
{
	struct dropping *d = (struct dropping *)(void *)job;
	struct store *s = d->chore.s;

	chore_end(&d->chore);
	if (d->chore.error != 0)
		bk_log(BK_LOG_WARNING, "cannot remove unused entry logs: %s",
		    strerror(d->chore.error));
	chore_fini(&d->chore);
	free(d);
	tidy_next(s);
}

bool
tidy_drop(struct store *s, const uint32_t *logs, size_t n)
{
	struct dropping *d = calloc(1, sizeof(*d) + n * sizeof(*logs));

	if (d == NULL)
		return (false);
	d->chore.job = (struct bk_job){.run = drop_run, .done = drop_done};
	d->chore.s = s;
	d->n = n;
	memcpy(d->logs, logs, n * sizeof(*logs));
	if (chore_start(&d->chore) == 0)
		return (true);
	free(d);
	return (false);
}
