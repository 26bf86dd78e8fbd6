/*
 * store_tidy.c - takes the snapshots for background tasks and picks the next
 * task.
 */
#include "bk-bookied/store/store_tidy.h"

#include <errno.h>
#include <stdlib.h>

struct listing {
	struct store *s;
	struct gone_table *gone;
	uint64_t synced;
	bool is_partial; /* Some deletion is not durable yet. */
	bool failed;
};

/* Add the ledger's tombstone to the snapshot, if its deletion is durable. */
static void
list_gone(void *arg, struct ledger *l)
{
	struct listing *t = arg;
	const struct ledger_more *more;
	struct gone item;

	if (!l->more || (more = ledgers_more(t->s->ledgers, l))->floor == 0)
		return;
	if (ledger_changed_at(l, journal_filling(t->s->journal)) > t->synced) {
		t->is_partial = true;
		return;
	}
	item.ledger_id = l->id;
	item.floor = more->floor;
	item.is_over = l->gone && more->gone_until < store_wall_clock();
	if (gone_add(t->gone, &item) == -1)
		t->failed = true;
}

int
chore_init(struct chore *c, struct store *s, void (*run)(struct bk_job *job),
    void (*done)(struct bk_job *job))
{
	struct listing listing = {.s = s, .gone = &c->gone};

	c->job = (struct bk_job){.run = run, .done = done};
	c->s = s;
	c->set = fileset_ref(s->set);
	listing.synced = journal_synced(s->journal);
	ledgers_each(s->ledgers, list_gone, &listing);
	if (listing.failed) {
		chore_fini(c);
		errno = ENOMEM;
		return (-1);
	}
	c->is_partial = listing.is_partial;
	gone_sort(&c->gone);
	return (0);
}

void
chore_fini(struct chore *c)
{
	fileset_unref(c->set);
	gone_fini(&c->gone);
}

int
chore_start(struct chore *c)
{
	if (bk_worker_thread_do(c->s->writer, &c->job, false) == -1)
		return (-1);
	c->s->tidy->is_busy = true;
	return (0);
}

void
chore_end(struct chore *c)
{
	c->s->tidy->is_busy = false;
}

bool
chore_pause(void *arg)
{
	struct store *s = arg;

	return (bk_worker_thread_pause(s->writer));
}

/*
 * Tasks run one at a time, because no merge may span the log number that a
 * running compaction has reserved.
 */
void
tidy_next(struct store *s)
{
	if (s->tidy->is_busy || s->is_closing || s->has_failed ||
	    s->reads == NULL)
		return;
	if (!tidy_merge(s) && !tidy_count(s))
		(void)tidy_compact(s);
}

static void
count_is_due(void *arg)
{
	struct store_tidy *t = arg;

	t->count_due = true;
	tidy_next(t->s);
}

void
store_merge(struct store *s)
{
	tidy_next(s);
}

void
store_reclaim(struct store *s)
{
	struct store_tidy *t = s->tidy;

	if (!t->count_asked && !s->is_closing)
		bk_timer_set(t->count, t->count_pause);
	t->count_asked = true;
}

struct store_tidy *
store_tidy_new(struct store *s)
{
	struct store_tidy *t = calloc(1, sizeof(*t));

	if (t == NULL)
		return (NULL);
	t->s = s;
	t->count_pause = BK_SECOND; /* Lets more deletions accumulate. */
	t->count = bk_timer_new(s->loop, count_is_due, t);
	t->compact = bk_timer_new(s->loop, tidy_compact_due, t);
	if (t->count == NULL || t->compact == NULL) {
		store_tidy_free(t);
		return (NULL);
	}
	return (t);
}

void
store_tidy_free(struct store_tidy *t)
{
	if (t == NULL)
		return;
	bk_timer_free(t->count);
	bk_timer_free(t->compact);
	usage_fini(&t->usage);
	tidy_compact_free(t);
	free(t);
}
