/*
 * journal.c - opens and closes the journal, and delivers its events.
 *
 * Even with several directories there is one sequence of batches, which replay
 * reads in the order of the segments' epochs. Two threads assist the event
 * loop: syncer.c writes batches, and spares.c creates and recycles segments. If
 * either fails, failed() is the last event that is delivered.
 */
#include "bk-bookied/journal/journal_impl.h"

#include "base/xalloc.h"
#include "bk-bookied/journal/replay.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SYNC_GAP (BK_MS / 2)

static const char *
thread_error(struct journal *j)
{
	const char *what = syncer_error(j->syncer);

	return (what != NULL ? what : spares_error(j->spares));
}

void
journal_deliver(struct journal *j)
{
	const char *what = thread_error(j);
	uint64_t synced = syncer_synced(j->syncer);
	bool was_full = j->full;

	/* Assert that reported <= synced < next. The subtractions keep the test
	 * valid even if batch numbers read from disk wrap around. */
	assert(synced - j->reported < j->next - j->reported);
	if (j->failed)
		return;
	if (what != NULL) {
		j->failed = true;
		j->events.failed(j->arg, what);
		return;
	}
	if (syncer_awaits_flush(j->syncer))
		journal_abandon_lost(j);
	journal_update_full(j);
	if (synced > j->reported) {
		j->reported = synced;
		j->events.synced(j->arg, synced);
	}
	journal_release_segments(j);
	if (j->refused || j->full || was_full) {
		j->refused = false;
		j->events.capacity(j->arg);
	}
}

static void
on_wakeup(void *arg)
{
	journal_deliver(arg);
}

/* Wake the event loop. This runs on the thread of syncer.c or of spares.c. */
static void
wake_loop(void *arg)
{
	struct journal *j = arg;

	bk_wake_up(j->wake);
}

uint64_t
journal_synced(const struct journal *j)
{
	return (syncer_synced(j->syncer));
}

void
journal_trim(struct journal *j)
{
	syncer_trim(j->syncer);
}

void
journal_sync_latency(const struct journal *j, struct bk_hist *times)
{
	syncer_latency(j->syncer, times);
}

int64_t
journal_recent_sync_time(const struct journal *j)
{
	return (syncer_recent_time(j->syncer));
}

/* Functions that open and close the journal. */

static thread_local char why_text[SEGMENT_WHY];

static enum bk_status
startup_error(const struct journal *j)
{
	const char *what = NULL;

	if (j != NULL && j->spares != NULL)
		what = spares_error(j->spares);
	(void)snprintf(why_text, sizeof(why_text), "%s",
	    what != NULL ? what : strerror(errno));
	return (errno == ENOMEM ? BK_ENOMEM : BK_ESYS);
}

/* Hand the segments that hold no batches to the pool of spare segments. */
static void
release_unused(struct journal *j)
{
	struct segment *s, *next;

	for (s = TAILQ_FIRST(&j->live); s != NULL; s = next) {
		next = TAILQ_NEXT(s, link);
		if (s->last != 0)
			continue;
		TAILQ_REMOVE(&j->live, s, link);
		spares_release(j->spares, s);
	}
}

/* Return the number for the first batch that this run writes. It must be higher
 * than the number of any batch that may still be on disk. */
static uint64_t
first_number(const struct journal *j, const struct journal_config *config,
    const struct journal_replay_info *found)
{
	uint64_t number = config->checkpoint > found->last ?
	    config->checkpoint + 1 :
	    found->last + 1;
	struct segment *s;

	if (found->batches > 0)
		return (number);
	TAILQ_FOREACH(s, &j->live, link)
		if (s->base > number)
			number = s->base;
	return (number);
}

static void
spares_config_init(struct spares_config *c, struct journal *j,
    const struct journal_config *config)
{
	struct segment *s;

	c->dirs = config->dirs;
	c->ndirs = config->ndirs;
	c->manifest = config->manifest;
	c->size_min = j->size_min;
	c->size_max = j->size_max;
	c->size = c->size_min;
	c->next_epoch = 1;
	c->number = j->next;
	c->changed = wake_loop;
	c->arg = j;
	TAILQ_FOREACH(s, &j->live, link) {
		if (s->size > c->size)
			c->size = s->size < c->size_max ? s->size : c->size_max;
		if (s->epoch >= c->next_epoch)
			c->next_epoch = s->epoch + 1;
	}
}

static int
start(struct journal *j, struct bk_loop *loop,
    const struct journal_config *config)
{
	struct spares_config spares;
	int64_t gap = config->sync_gap > 0 ? config->sync_gap : SYNC_GAP;

	journal_space_init(j);
	spares_config_init(&spares, j, config);
	j->wake = bk_wake_new(loop, on_wakeup, j);
	if (j->wake == NULL)
		return (-1);
	j->spares = spares_new(&spares);
	if (spares_adopt(j->spares, &j->live) == -1)
		return (-1);
	release_unused(j);
	if (spares_start(j->spares) == -1)
		return (-1);
	j->full = spares_full(j->spares);
	j->syncer =
	    syncer_new(config->manifest, gap, j->reported, wake_loop, j);
	return (j->syncer != NULL ? 0 : -1);
}

static void
journal_free(struct journal *j)
{
	syncer_stop(j->syncer);
	spares_stop(j->spares);
	syncer_free(j->syncer);
	spares_free(j->spares);
	if (j->wake != NULL)
		bk_wake_free(j->wake);
	segment_list_free(&j->live);
	free(j);
}

static enum bk_status
replay(struct journal *j, const struct journal_config *config, void *arg,
    bool (*each)(void *arg, const struct journal_record *record),
    struct journal_replay_info *found)
{
	struct replay_config rules = {.checkpoint = config->checkpoint,
	    .accept_damage = config->accept_damage,
	    .each = each,
	    .arg = arg};
	enum bk_status status = BK_OK;
	size_t i;

	for (i = 0; i < config->ndirs && status == BK_OK; i++)
		status = segment_scan(config->dirs[i], &j->live, why_text);
	if (status == BK_OK)
		status = replay_run(&j->live, &rules, found, why_text);
	if (status == BK_OK && found->damaged &&
	    manifest_set_limbo(config->manifest, true) == -1)
		status = startup_error(NULL);
	return (status);
}

enum bk_status
journal_open(struct bk_loop *loop, const struct journal_config *config,
    const struct journal_events *events, void *arg,
    bool (*each)(void *arg, const struct journal_record *record),
    struct journal **journal, struct journal_replay_info *found,
    const char **why)
{
	struct journal *j = xcalloc(1, sizeof(*j));
	enum bk_status status;

	*why = why_text;
	if (sodium_init() == -1) {
		free(j);
		return (startup_error(NULL));
	}
	j->config = *config;
	j->events = *events;
	j->arg = arg;
	j->checkpoint = config->checkpoint;
	TAILQ_INIT(&j->live);
	status = replay(j, config, arg, each, found);
	if (status == BK_OK) {
		j->next = first_number(j, config, found);
		j->reported = j->next - 1;
		if (start(j, loop, config) == -1)
			status = startup_error(j);
	}
	if (status != BK_OK) {
		journal_free(j);
		return (status);
	}
	journal_release_segments(j);
	*journal = j;
	return (BK_OK);
}

enum bk_status
journal_release_replayed(struct journal *j, const char **why)
{
	struct segment *s;

	assert(j->current == NULL);
	(void)journal_begin_flush(j);
	while ((s = TAILQ_FIRST(&j->live)) != NULL) {
		TAILQ_REMOVE(&j->live, s, link);
		spares_release(j->spares, s);
	}
	*why = why_text;
	return (spares_drain(j->spares) == 0 ? BK_OK : startup_error(j));
}

/* Recycle or remove all segments in use, so that the next startup has nothing
 * to replay. */
static int
empty_segments(struct journal *j)
{
	struct segment *s;

	assert(j->filling == NULL && !j->offered);
	while ((s = TAILQ_FIRST(&j->live)) != NULL) {
		TAILQ_REMOVE(&j->live, s, link);
		if (spares_empty(j->spares, s) == -1)
			return (-1);
	}
	return (0);
}

int
journal_close(struct journal *j)
{
	int rc = 0;

	if (j == NULL)
		return (0);
	journal_push(j);
	syncer_stop(j->syncer);
	spares_stop(j->spares);
	if (thread_error(j) != NULL || journal_synced(j) + 1 < j->next)
		rc = -1;
	else if (j->checkpoint + 1 >= j->next)
		rc = empty_segments(j);
	journal_free(j);
	if (rc == -1)
		errno = EIO;
	return (rc);
}
