/* damage.c - a sorted array of the damaged places in the entry logs. */
#include "bk-bookied/files/damage.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct place {
	/* No extent begins at offset 0, so that offset means an unknown part of the log. */
	struct index_entry extent;
	bool is_reviewed;
	struct bk_runs needed;
};

struct damage {
	pthread_mutex_t lock;
	struct place *places; /* Sorted by log and offset. */
	size_t n, cap;
	uint64_t count;
};

struct damage *
damage_new(void)
{
	struct damage *d = xcalloc(1, sizeof(*d));

	(void)pthread_mutex_init(&d->lock, NULL);
	return (d);
}

void
damage_free(struct damage *d)
{
	for (size_t i = 0; i < d->n; i++)
		bk_runs_fini(&d->places[i].needed);
	free(d->places);
	(void)pthread_mutex_destroy(&d->lock);
	free(d);
}

/* Take the lock, and return the index of the first place at or after `log`, `offset`. */
static size_t
lock_at(struct damage *d, uint32_t log, uint32_t offset)
{
	(void)pthread_mutex_lock(&d->lock);
	return (BK_LOWER_BOUND(i, 0, d->n,
	    d->places[i].extent.log < log ||
		(d->places[i].extent.log == log &&
		    d->places[i].extent.offset < offset)));
}

static bool
unlock(struct damage *d, bool result)
{
	(void)pthread_mutex_unlock(&d->lock);
	return (result);
}

static bool
is_at(const struct damage *d, size_t i, const struct index_entry *x)
{
	return (i < d->n && d->places[i].extent.log == x->log &&
	    d->places[i].extent.offset == x->offset);
}

void
damage_note(struct damage *d, const struct index_entry *extent)
{
	size_t i = lock_at(d, extent->log, extent->offset);
	int saved = errno;

	if (!is_at(d, i, extent)) {
		XARRAY_RESERVE(d->places, d->cap, d->n + 1);
		memmove(d->places + i + 1, d->places + i,
		    (d->n++ - i) * sizeof(*d->places));
		d->places[i] = (struct place){.extent = *extent};
		d->count++;
	}
	(void)pthread_mutex_unlock(&d->lock);
	errno = saved;
}

void
damage_note_log(struct damage *d, uint32_t log)
{
	damage_note(d, &(struct index_entry){.log = log});
}

void
damage_forget(struct damage *d, uint32_t log)
{
	size_t first = lock_at(d, log, 0), end = first;

	while (end < d->n && d->places[end].extent.log == log)
		bk_runs_fini(&d->places[end++].needed);
	if (end > first)
		memmove(d->places + first, d->places + end,
		    (d->n - end) * sizeof(*d->places));
	d->n -= end - first;
	(void)pthread_mutex_unlock(&d->lock);
}

bool
damage_is_known(struct damage *d)
{
	(void)pthread_mutex_lock(&d->lock);
	return (unlock(d, d->n > 0));
}

bool
damage_has_log(struct damage *d, uint32_t log)
{
	size_t i = lock_at(d, log, 0);

	return (unlock(d, i < d->n && d->places[i].extent.log == log));
}

uint64_t
damage_count(struct damage *d)
{
	uint64_t count;

	(void)pthread_mutex_lock(&d->lock);
	count = d->count;
	(void)pthread_mutex_unlock(&d->lock);
	return (count);
}

void
damage_list(struct damage *d, uint32_t low, uint32_t high,
    struct index_entries *list)
{
	for (size_t i = lock_at(d, low, 0);
	     i < d->n && d->places[i].extent.log <= high; i++)
		if (d->places[i].extent.offset != 0)
			index_entries_add(list, &d->places[i].extent);
	(void)pthread_mutex_unlock(&d->lock);
}

bool
damage_set_needed(struct damage *d, const struct index_entry *extent,
    struct bk_runs *needed)
{
	size_t i = lock_at(d, extent->log, extent->offset);
	bool has_changed = false;

	if (is_at(d, i, extent)) {
		struct place *p = &d->places[i];
		struct bk_runs earlier = p->needed;

		has_changed = !p->is_reviewed ||
		    bk_runs_count(&earlier, extent->last) !=
			bk_runs_count(needed, extent->last);
		p->is_reviewed = true;
		p->needed = *needed;
		*needed = earlier;
	}
	bk_runs_fini(needed);
	return (unlock(d, has_changed));
}

bool
damage_is_covered(struct damage *d, const struct index_entry *extent,
    const struct bk_runs *copies)
{
	size_t i = lock_at(d, extent->log, extent->offset);
	bool is_covered = is_at(d, i, extent) && d->places[i].is_reviewed;

	for (size_t k = 0; is_covered && k < d->places[i].needed.set.n; k++) {
		struct bk_run r = bk_runs_at(&d->places[i].needed, k);

		is_covered = bk_runs_cover(copies, r.first, r.last);
	}
	return (unlock(d, is_covered));
}
