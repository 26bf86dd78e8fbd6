/*
 * jobs.c - keeps each job list in a sorted array. A finished job stays in the
 * array until half of the array is finished, and until its end has been logged.
 */
#include "hub-relay/subscriptions/jobs.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define COMPACT_MIN 32

/* Return the table key of a subscription, which is unique and never 0. */
static uint64_t
key_of(uint32_t topic, uint32_t subscriber)
{
	uint64_t key =
	    ((uint64_t)topic << 32 | subscriber) * UINT64_C(0x9e3779b97f4a7c15);

	return (key ^ key >> 32);
}

struct job_list *
jobs_of(const struct job_table *t, uint32_t topic, uint32_t subscriber)
{
	const struct bk_hash_slot *slot = NULL;

	if (t->index.n > 0 && subscriber != 0)
		slot = bk_hash_table_find(&t->index, key_of(topic, subscriber),
		    NULL);
	return (slot != NULL ? slot->item : NULL);
}

struct job_list *
jobs_open(struct job_table *t, uint32_t topic, uint32_t subscriber)
{
	struct job_list *l = jobs_of(t, topic, subscriber);
	struct bk_hash_slot *slot;

	if (l != NULL)
		return (l);
	l = xcalloc(1, sizeof(*l));
	slot =
	    xnonnull(bk_hash_table_add(&t->index, key_of(topic, subscriber)));
	slot->item = l;
	l->table = t;
	l->topic = topic;
	l->subscriber = subscriber;
	LIST_INSERT_HEAD(&t->lists, l, next);
	return (l);
}

void
jobs_free(struct job_list *l)
{
	struct bk_hash_table *index;

	if (l == NULL)
		return;
	assert(l->queue == NULL);
	index = &l->table->index;
	bk_hash_table_remove(index,
	    bk_hash_table_find(index, key_of(l->topic, l->subscriber), NULL));
	if (index->n == 0)
		bk_hash_table_fini(index);
	LIST_REMOVE(l, next);
	bk_id_set_fini(&l->skipped);
	bk_id_set_fini(&l->newly_skipped);
	free(l->items);
	free(l);
}

void
job_table_fini(struct job_table *t)
{
	struct job_list *l, *next;

	LIST_FOREACH_SAFE(l, &t->lists, next, next)
		jobs_free(l);
}

/* Return the index of the first job from index `low` on whose id is at least
 * `id`. */
static size_t
search(const struct job_list *l, size_t low, uint64_t id)
{
	size_t high = l->n;

	if (high > 0 && l->items[high - 1].id < id)
		return (high);
	/* The ids are usually consecutive. */
	if (low < high && id - l->items[low].id < high - low) {
		size_t guess = low + (size_t)(id - l->items[low].id);

		if (l->items[guess].id == id)
			return (guess);
	}
	if (low < high && l->items[low].id >= id)
		return (low);
	return (BK_LOWER_BOUND(i, low, high, l->items[i].id < id));
}

static struct job *
unfinished_from(const struct job_list *l, size_t i)
{
	while (i < l->n && l->items[i].state == JOB_DONE)
		i++;
	return (i < l->n ? &l->items[i] : NULL);
}

struct job *
jobs_from(const struct job_list *l, uint64_t id)
{
	return (unfinished_from(l, search(l, l->first, id)));
}

struct job *
jobs_after(const struct job_list *l, struct job *j)
{
	return (unfinished_from(l, (size_t)(j - l->items) + 1));
}

struct job *
jobs_find(const struct job_list *l, uint64_t id)
{
	size_t i;

	if (l == NULL || (i = search(l, l->first, id)) == l->n ||
	    l->items[i].id != id || l->items[i].state == JOB_DONE)
		return (NULL);
	return (&l->items[i]);
}

struct job *
jobs_get(struct job_list *l, uint64_t id)
{
	size_t i = search(l, 0, id);

	if (i == l->n || l->items[i].id != id) {
		XARRAY_RESERVE(l->items, l->size, l->n + 1);
		memmove(l->items + i + 1, l->items + i,
		    (l->n++ - i) * sizeof(*l->items));
	} else if (l->items[i].state != JOB_DONE) {
		return (&l->items[i]);
	}
	/* Only a backward seek revives a finished job. Its old state may be in
	 * the log. */
	l->items[i] = (struct job){.id = id, .logged = i + 1 < l->n};
	l->first = MIN(l->first, i);
	l->nmarked += id <= l->mark;
	jobs_touch(l, &l->items[i]);
	return (&l->items[i]);
}

uint64_t
jobs_oldest_end(struct job_list *l, size_t n)
{
	size_t i = search(l, l->first, l->mark + 1);

	while (l->nmarked > n) {
		assert(i > l->first);
		l->nmarked -= l->items[--i].state != JOB_DONE;
		l->mark = l->items[i].id - 1;
	}
	for (; l->nmarked < n && i < l->n; i++) {
		l->nmarked += l->items[i].state != JOB_DONE;
		l->mark = l->items[i].id;
	}
	return (l->nmarked == n ? l->mark : UINT64_MAX);
}

uint64_t
jobs_next_unfinished(const struct job_list *l, uint64_t id)
{
	const struct bk_id_range *skipped;

	if (l == NULL)
		return (id);
	if (id <= l->frontier) {
		const struct job *j = jobs_from(l, id);

		if (j != NULL && j->id <= l->frontier)
			return (j->id);
		id = l->frontier + 1;
	}
	skipped = bk_id_set_from(&l->skipped, id);
	return (
	    skipped != NULL && skipped->first <= id ? skipped->last + 1 : id);
}

bool
jobs_is_empty(const struct job_list *l)
{
	return (jobs_from(l, 0) == NULL && l->skipped.n == 0);
}

void
jobs_touch(struct job_list *l, struct job *j)
{
	if (j != NULL)
		j->dirty = true;
	if (l->dirty)
		return;
	l->dirty = true;
	if (l->table->changed != NULL)
		l->table->changed(l->table->arg, l->topic, l->subscriber);
}

bool
job_stays_alone(const struct job *j)
{
	return (j->alone &&
	    (j->orphaned || (j->state != JOB_SENT && j->state != JOB_HELD)));
}

void
job_table_hand_over(struct job_table *t)
{
	struct job_list *l;
	struct job *j;

	LIST_FOREACH(l, &t->lists, next)
		JOBS_FOREACH(j, l)
			j->alone = job_stays_alone(j);
}

void
job_set_state(struct job_list *l, struct job *j, enum job_state state)
{
	assert(j->state != JOB_DONE && (l->nsent > 0 || j->state != JOB_SENT));
	if (j->load != NULL) {
		assert(j->state == JOB_HELD);
		assert(j->load->count > 0 && j->load->bytes >= j->size);
		j->load->count--;
		j->load->bytes -= j->size;
		j->load = NULL;
	}
	l->nsent += state == JOB_SENT;
	l->nsent -= j->state == JOB_SENT;
	l->ndone += state == JOB_DONE;
	l->nmarked -= state == JOB_DONE && j->id <= l->mark;
	l->unlogged_ends += state == JOB_DONE;
	/* The log tells the other states apart only through job_stays_alone(). */
	if (state == JOB_DONE || state == JOB_HELD || j->state == JOB_HELD ||
	    j->alone)
		jobs_touch(l, j);
	j->state = (uint8_t)state;
	if (state != JOB_OPEN && state != JOB_SENT)
		j->chose_delay = false;
	if (!j->chose_delay)
		j->due_ms = 0;
	while (l->first < l->n && l->items[l->first].state == JOB_DONE)
		l->first++;
}

void
jobs_finish(struct job_list *l, uint64_t first, uint64_t last)
{
	for (size_t i = search(l, l->first, first);
	     i < l->n && l->items[i].id <= last; i++)
		if (l->items[i].state != JOB_DONE)
			job_set_state(l, &l->items[i], JOB_DONE);
}

void
jobs_skip(struct job_list *l, struct bk_id_range ids)
{
	jobs_finish(l, ids.first, ids.last);
	/* The list may lack some skipped messages, so reserve every place until the skip
	 * is stored. */
	l->unlogged_ends += BK_HUB_PER_TOPIC_MAX;
	jobs_touch(l, NULL);
	xcheck(bk_id_set_add(&l->skipped, ids));
	xcheck(bk_id_set_add(&l->newly_skipped, ids));
}

void
jobs_rewind(struct job_list *l, uint64_t frontier)
{
	l->frontier = frontier;
	l->is_rewound = true;
	bk_id_set_fini(&l->skipped);
	bk_id_set_fini(&l->newly_skipped);
}

void
jobs_prune(struct job_list *l, uint64_t consumed)
{
	size_t kept = 0;

	jobs_finish(l, 0, consumed);
	if (l->ndone < COMPACT_MIN || l->ndone < l->n / 2)
		return;
	for (const struct job *j = l->items; j < l->items + l->n; j++)
		if (j->state != JOB_DONE || (j->logged && j->dirty))
			l->items[kept++] = *j;
	l->n = kept;
	l->ndone = 0;
	for (l->first = 0;
	     l->first < kept && l->items[l->first].state == JOB_DONE;)
		l->first++;
}

void
jobs_revoke(struct job_list *l, uint32_t holder)
{
	struct job *j;

	JOBS_FOREACH(j, l) {
		if ((holder != 0 && j->holder != holder) ||
		    (j->state != JOB_SENT && j->state != JOB_HELD))
			continue;
		job_set_state(l, j, JOB_OPEN);
		j->alone = false;
		jobs_touch(l, j);
	}
}

void
jobs_end_delays(struct job_list *l)
{
	struct job *j;

	JOBS_FOREACH(j, l)
		if (job_delay_end(j) != 0) {
			j->chose_delay = false;
			j->due_ms = 0;
			jobs_touch(l, j);
		}
}

static void
end_chosen_delay(struct job *j)
{
	if (j->state == JOB_SENT)
		j->due_ms = 0;
	j->chose_delay = false;
}

bool
job_expedite(struct job_list *l, struct job *j, int64_t now_ms)
{
	if (j->retry_ms == 0 && job_delay_end(j) == 0)
		return (false);
	end_chosen_delay(j);
	j->due_ms = MIN(j->due_ms, now_ms);
	j->retry_ms = 0;
	j->failed_in = 0; /* it does not wait for another worker either */
	j->expedited = true;
	jobs_touch(l, j);
	return (true);
}

void
job_assign(struct job_list *l, struct job *j, enum job_state state,
    uint32_t holder, int64_t now_ms)
{
	assert(state == JOB_SENT || state == JOB_HELD);
	if (j->started && j->holder != holder) {
		j->tries += j->alone;
		j->status = j->alone ? 0 : j->status;
		j->suspect |= j->orphaned || j->alone;
		j->orphaned = true;
		j->last_try &= j->alone;
		j->postponed = false;
		if (j->alone && j->delay_lasts) {
			j->due_ms = now_ms + j->delay_ms;
			j->chose_delay = true;
		}
		j->started = j->alone = false;
	}
	if (j->since == 0)
		j->since = (uint32_t)(now_ms / 1000);
	if (j->holder != holder)
		j->retry_ms = 0;
	j->holder = holder;
	job_set_state(l, j, state);
	j->keeps_place = j->chose_delay;
	jobs_touch(l, j);
}

/* A try that was withdrawn does not count as the first. */
static void
note_try(struct job *j, int64_t now_ms)
{
	if (j->tries == 0 || j->first_try_ms == 0)
		j->first_try_ms = now_ms;
}

/* Record that the holder's try has ended without success. */
static void
end_try(struct job_list *l, struct job *j, const struct bk_hub_outcome *o,
    int64_t now_ms)
{
	if (o->kind != BK_OUTCOME_RETURNED && o->tries > j->tries) {
		/* A short try may not have been announced. */
		if (!j->started || j->first_try_ms == 0)
			note_try(j, now_ms);
		end_chosen_delay(j);
		j->tries = o->tries;
		j->status = o->status;
		j->failed_in |= job_bit(j->holder);
		j->orphaned = j->suspect = j->postponed = false;
	} else if (o->kind == BK_OUTCOME_RETURNED && j->state == JOB_HELD &&
	    !j->started && j->deliveries > 0) {
		j->deliveries--;
	}
	/* Other workers must not leave a retry to one that holds it back. */
	if (o->kind == BK_OUTCOME_RETURNED && o->delay_ms > 0 &&
	    j->failed_in != 0)
		j->failed_in |= job_bit(j->holder);
	j->started = j->alone = false;
	if (o->kind == BK_OUTCOME_TRIED && o->delay_ms > 0)
		j->retry_ms = now_ms + o->delay_ms;
	if (o->kind != BK_OUTCOME_TRIED && j->state != JOB_LOADED &&
	    (o->kind != BK_OUTCOME_RETURNED || j->state != JOB_SENT)) {
		job_set_state(l, j, JOB_OPEN);
		j->due_ms = MAX(j->due_ms, now_ms + o->delay_ms);
	}
	j->postponed |= o->is_chosen;
	if ((o->is_chosen || o->is_lasting) &&
	    (j->state == JOB_OPEN || j->state == JOB_SENT)) {
		j->due_ms = now_ms + o->delay_ms;
		j->chose_delay = true;
	}
	j->keeps_place = j->chose_delay && o->kind != BK_OUTCOME_FAILED;
}

struct job *
jobs_apply(struct job_list *l, uint32_t from, const struct bk_hub_outcome *o,
    int64_t now_ms)
{
	struct job *j = jobs_find(l, o->id);

	if (j == NULL || o->kind >= BK_OUTCOME_HELD)
		return (NULL);
	if (o->kind == BK_OUTCOME_DONE) {
		job_set_state(l, j, JOB_DONE);
		return (j);
	}
	if (j->holder != from)
		return (NULL);
	j->retry_ms = 0;
	j->expedited = false;
	j->last_try = o->is_last_try;
	if (o->kind == BK_OUTCOME_STARTED ||
	    o->kind == BK_OUTCOME_STARTED_ALONE) {
		end_chosen_delay(j);
		note_try(j, now_ms);
		j->started = true;
		j->alone = o->kind == BK_OUTCOME_STARTED_ALONE;
		j->delay_ms = o->delay_ms;
		j->delay_lasts = o->is_lasting;
	} else {
		end_try(l, j, o, now_ms);
	}
	jobs_touch(l, j);
	return (j);
}
