/*
 * store_list.c - lists the stored entry ids of a ledger.
 *
 * The memtables are listed on the event loop thread. The reader thread adds the
 * ids from the index files, and opens each batch or extent that has gaps.
 *
 * The index still has the extents of a lost entry log. The list of a ledger in limbo
 * omits them, because a repair would otherwise need a failed read for each entry.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/xalloc.h"
#include "bk-bookied/files/lookup.h"

#include <errno.h>
#include <stdlib.h>

/* After reading the heads of extents for this long, a listing checks only that
 * their files are in place, so that the client does not time out. */
#define HEAD_CHECKS_MAX (250 * BK_MS)

/* Ids arrive in any order, partly on the event loop. They are sorted once, on the reader
 * thread, because inserting each into a struct bk_runs would take quadratic time. */
struct runs {
	struct bk_run *items;
	size_t n, cap;
};

struct list_job {
	struct bk_thread_job job;
	struct store *s;
	int64_t ledger_id;
	uint32_t min_log;
	struct fileset *set;
	struct runs runs;
	/* Copies of the memtables' entry batches that have gaps in their ids.
	 * The reader thread opens them to list the ids. */
	struct bk_buf sparse;
	struct bk_zstd zstd;
	bool is_damaged;
	bool in_limbo; /* The ledger was in limbo when the listing began. */
	int64_t head_checks; /* The time spent on reading heads. */
	/* Compaction replaced an entry log during the listing, so the listing
	 * must be repeated. */
	bool is_stale;
	struct index_damage damage;
	enum bk_status status;
	store_list_cb *cb;
	void *arg;
};

static void
runs_add(struct runs *r, int64_t first, int64_t last)
{
	/* Extend the last range if the new ids adjoin it. That is the usual
	 * case, because ids mostly arrive in ascending or descending order. */
	if (r->n > 0 && r->items[r->n - 1].last + 1 == first) {
		r->items[r->n - 1].last = last;
		return;
	}
	if (r->n > 0 && r->items[r->n - 1].first - 1 == last) {
		r->items[r->n - 1].first = first;
		return;
	}
	XARRAY_RESERVE(r->items, r->cap, r->n + 1);
	r->items[r->n++] = (struct bk_run){first, last};
}

static int
by_first(const void *a, const void *b)
{
	const struct bk_run *x = a, *y = b;

	return (x->first < y->first ? -1 : x->first > y->first);
}

/* Sort the ranges, and merge those that touch or overlap. */
static void
runs_normalize(struct runs *r)
{
	size_t kept = 0;

	if (r->n == 0)
		return;
	qsort(r->items, r->n, sizeof(*r->items), by_first);
	for (size_t i = 1; i < r->n; i++) {
		if (r->items[i].first > r->items[kept].last + 1)
			r->items[++kept] = r->items[i];
		else if (r->items[i].last > r->items[kept].last)
			r->items[kept].last = r->items[i].last;
	}
	r->n = kept + 1;
}

/* Add to the listing the entry ids of the entry or batch at `ref` in memtable
 * `m`. If a batch has gaps in its ids, copy it to c->sparse for the reader
 * thread to decode. */
static void
add_item(struct list_job *c, const struct memtable *m, uint32_t ref)
{
	struct bk_bytes bytes = memtable_at(m, ref);
	struct bk_batch_header h;
	int64_t id;

	if (bytes.data == NULL)
		return;
	id = (int64_t)bk_be64_get(bytes.data + 8);
	if (!memtable_is_batch(m, ref) || !bk_batch_peek(bytes, &h)) {
		runs_add(&c->runs, id, id);
		return;
	}
	if (h.last - h.first == h.count - 1) {
		runs_add(&c->runs, h.first, h.last);
		return;
	}
	xbuf_put(&c->sparse, bytes.data, bytes.len);
}

/* Add the ids of a ledger's entries in memtable `m`. The entries form a linked
 * list from newest to oldest, which starts at *ref. On return, *ref is the first
 * link that points outside `m`. */
static void
add_memtable(struct list_job *c, const struct memtable *m, uint32_t *ref)
{
	for (; memtable_holds(m, *ref); *ref = memtable_previous(m, *ref))
		add_item(c, m, *ref);
}

/* Add the id ranges in `ids` to the listing, and free `ids`. */
static void
take_ids(struct list_job *c, struct bk_runs *ids)
{
	for (size_t i = 0; i < ids->set.n; i++)
		runs_add(&c->runs, bk_runs_at(ids, i).first,
		    bk_runs_at(ids, i).last);
	bk_runs_fini(ids);
}

static int
add_sparse(struct list_job *c)
{
	struct bk_batch_header h;

	while (bk_batch_peek(bk_buf_content(&c->sparse), &h)) {
		struct bk_runs ids = {0};
		int r = loaded_batch_ids(bk_buf_content(&c->sparse), &c->zstd,
		    &ids);

		take_ids(c, &ids);
		if (r == -1)
			return (-1);
		bk_buf_consume(&c->sparse, h.size);
	}
	return (0);
}

static bool
is_lost(struct list_job *c, const struct index_entry *location)
{
	int64_t began = bk_clock_now();
	bool lost;

	if (c->head_checks >= HEAD_CHECKS_MAX)
		return (lookup_log_fault(c->s->logs, location) != NULL);
	lost = loaded_extent_check_head(c->s->logs, location) == -1 &&
	    lookup_is_damage(errno);
	c->head_checks += bk_clock_now() - began;
	return (lost);
}

static int
add_extent(struct list_job *c, const struct index_entry *location)
{
	struct bk_runs ids = {0};
	int error;

	if (c->in_limbo && is_lost(c, location))
		return (0);
	if (index_entry_is_dense(location)) {
		runs_add(&c->runs, location->first, location->last);
		return (0);
	}
	if (loaded_extent_ids(c->s->logs, location, true, &c->zstd, &ids) ==
	    0) {
		take_ids(c, &ids);
		return (0);
	}
	error = errno;
	bk_runs_fini(&ids);
	errno = error;
	if (error == ESTALE)
		c->is_stale = true;
	else if (lookup_is_damage(error))
		index_damage_add(&c->damage, &c->is_damaged, c->ledger_id,
		    c->ledger_id);
	else
		return (-1);
	return (0);
}

static int
add_file(struct list_job *c, const struct index *file,
    struct index_entries *locations)
{
	struct index_damage damage;

	locations->n = 0;
	if (index_find(file, c->ledger_id, 0, INT64_MAX, c->min_log, true,
		locations, &damage) == -1) {
		if (!lookup_is_damage(errno))
			return (-1);
		index_damage_add(&c->damage, &c->is_damaged, damage.low,
		    damage.high);
	}
	for (size_t i = 0; i < locations->n; i++)
		if (add_extent(c, &locations->items[i]) == -1)
			return (-1);
	return (0);
}

static void
list_job_run(struct bk_thread_job *job)
{
	struct list_job *c = (struct list_job *)(void *)job;
	struct index_entries locations = {0};
	int r = add_sparse(c);

	for (size_t i = 0; r == 0 && i < c->set->n; i++)
		r = add_file(c, c->set->files[i], &locations);
	index_entries_fini(&locations);
	runs_normalize(&c->runs);
	c->status = r == 0 ? BK_OK : errno == ENOMEM ? BK_ENOMEM : BK_EIO;
}

static void
list_job_complete(void *arg)
{
	struct list_job *c = arg;
	size_t n = c->status == BK_OK ? c->runs.n : 0;

	if (c->status == BK_OK && c->in_limbo)
		c->status = BK_EUNKNOWNSTATE;
	c->cb(c->arg, c->status, c->runs.items, n);
	fileset_unref(c->set);
	free(c->runs.items);
	bk_buf_fini(&c->sparse);
	bk_zstd_fini(&c->zstd);
	free(c);
}

/* Repeat the listing with the current set of index files. */
static int
list_job_restart(struct list_job *c)
{
	fileset_unref(c->set);
	c->set = fileset_ref(c->s->set);
	c->is_stale = false;
	return (bk_worker_thread_submit(c->s->reader, &c->job, false));
}

static void
list_job_done(struct bk_thread_job *job)
{
	struct list_job *c = (struct list_job *)(void *)job;
	const struct ledger *l = ledgers_find(c->s->ledgers, c->ledger_id);

	if (job->was_run && c->is_stale && c->set != c->s->set &&
	    !c->s->is_closing && list_job_restart(c) == 0)
		return;
	if (!job->was_run || (c->is_stale && c->set != c->s->set))
		c->status = BK_EIO;
	else if (store_was_removed(c->s, l, c->min_log))
		c->status = BK_ENOLEDGER;
	else if (c->is_damaged) {
		store_limbo_range(c->s, c->damage.low, c->damage.high);
		c->status = BK_EIO;
	}
	list_job_complete(c);
}

/* Collect the ledger's entry ids from the memtables, and start the job that
 * reads the index files. Return BK_OK, or the error status to send. */
static enum bk_status
begin(struct list_job *c)
{
	struct store *s = c->s;
	const struct ledger *l = ledgers_find(s->ledgers, c->ledger_id);
	uint32_t ref;

	c->in_limbo = store_in_limbo(s, c->ledger_id, l);
	if (l == NULL || l->deleted)
		return (c->in_limbo ? BK_EUNKNOWNSTATE : BK_ENOLEDGER);
	c->min_log = store_min_log(s, l);
	ref = l->newest;
	add_memtable(c, s->active, &ref);
	if (store_frozen_for(s, l) != NULL)
		add_memtable(c, s->frozen, &ref);
	c->set = fileset_ref(s->set);
	return (bk_worker_thread_submit(s->reader, &c->job, false) == -1 ?
		BK_EIO :
		BK_OK);
}

void
store_list(struct store *s, int64_t ledger_id, store_list_cb *cb, void *arg)
{
	struct list_job *c = xcalloc(1, sizeof(*c));

	c->job =
	    (struct bk_thread_job){.run = list_job_run, .done = list_job_done};
	c->s = s;
	c->ledger_id = ledger_id;
	c->cb = cb;
	c->arg = arg;
	c->status = begin(c);
	if (c->status != BK_OK)
		xcheck(bk_loop_later(s->loop, list_job_complete, c));
}
