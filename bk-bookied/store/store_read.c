/*
 * store_read.c - reads entries from the memtables, the extent cache or the
 * files.
 *
 * Files are read on the event loop thread if the data is in the page cache, and
 * otherwise on the reader thread. Each ledger has at most one ordinary and one
 * urgent disk read in progress. Further reads queue behind it, and usually find
 * their entry in the extent that it loaded.
 */
#include "bk-bookied/store/store_impl.h"

#include "bk-bookied/files/cache.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Limit on queued reads. Further reads fail with BK_ETOOMANY. */
#define WAITING_MAX 16384
#define IDLE_AFTER (10 * BK_SECOND)

/* A queued read. */
struct waiter {
	int64_t entry_id;
	bool is_urgent;
	store_read_cb *cb;
	void *arg;
	STAILQ_ENTRY(waiter) link;
};
STAILQ_HEAD(waiter_list, waiter);

/* The disk read in progress for one ledger, and the reads queued behind it.
 * Urgent reads have a separate queue. */
struct read_job {
	struct bk_job job;
	struct store *s;
	UT_hash_handle hh;
	uint64_t key; /* Hash key: 2 * ledger_id, plus 1 for urgent reads. */
	int64_t ledger_id;
	/* Queued reads; the job is serving the first. */
	struct waiter_list waiters;
	struct fileset *set;
	struct lookup lookup;
	enum lookup_result result;
	struct loaded_extent *found;
	bool add_failed; /* Set by uthash if memory ran out. */
};

struct store_reads {
	struct store *s;
	struct read_job *table;
	struct cache *cache;
	struct bk_timer *idle_timer;
	size_t nwaiting;
	/* An extent was loaded since `idle_timer` was set. If none was, the
	 * timer clears the cache. */
	bool was_used;
};

static void
on_idle(void *arg)
{
	struct store_reads *r = arg;

	if (!r->was_used) {
		cache_clear(r->cache);
		return;
	}
	r->was_used = false;
	bk_timer_set(r->idle_timer, IDLE_AFTER);
}

struct store_reads *
store_reads_new(struct store *s)
{
	struct store_reads *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return (NULL);
	r->s = s;
	r->cache = cache_new(s->memtable_bytes);
	r->idle_timer = bk_timer_new(s->loop, on_idle, r);
	if (r->cache == NULL || r->idle_timer == NULL) {
		store_reads_free(r);
		errno = ENOMEM;
		return (NULL);
	}
	return (r);
}

void
store_reads_free(struct store_reads *r)
{
	if (r == NULL)
		return;
	cache_free(r->cache);
	bk_timer_free(r->idle_timer);
	free(r);
}

void
store_reads_flushed(struct store *s)
{
	cache_clear(s->reads->cache);
}

void
store_reads_forget(struct store *s, int64_t ledger_id)
{
	cache_evict_ledger(s->reads->cache, ledger_id);
}

/* Functions that fill in and release the result of a read. */

static void
result_status(struct store_entry *entry, enum bk_status status)
{
	*entry = (struct store_entry){.status = status};
}

static void
result_loaded(struct store_entry *entry, struct loaded_extent *x,
    struct bk_bytes bytes)
{
	assert(x != NULL);
	x->refs++;
	*entry =
	    (struct store_entry){.status = BK_OK, .bytes = bytes, .owner = x};
}

/* Copy an entry out of a memtable, which a flush may free at any time. */
static void
result_copy(struct store_entry *entry, struct bk_bytes bytes)
{
	struct loaded_extent *x = malloc(sizeof(*x) + bytes.len);

	if (x == NULL) {
		result_status(entry, BK_EIO);
		return;
	}
	x->refs = 0;
	x->is_overlapped = false;
	memcpy(x->data, bytes.data, bytes.len);
	result_loaded(entry, x, (struct bk_bytes){x->data, bytes.len});
}

void
store_entry_release(struct store_entry *entry)
{
	loaded_extent_unref(entry->owner);
	entry->owner = NULL;
}

/* The sources of an entry, in search order. Each from_*() function returns true
 * if it has filled in *entry. */

/* Check a read against the ledger's in-memory state. If the ledger is unknown
 * or the entry id is out of range, store an error in *entry and return true. If
 * *entry_id is -1, replace it by the ledger's last entry id. */
static bool
from_ledger(const struct store *s, const struct ledger *l, int64_t *entry_id,
    struct store_entry *entry)
{
	if (l == NULL || l->deleted) {
		result_status(entry,
		    s->limbo_all && l == NULL ? BK_EUNKNOWNSTATE :
						BK_ENOLEDGER);
		return (true);
	}
	if (*entry_id == -1)
		*entry_id = l->last_entry;
	if (*entry_id <= l->last_entry && *entry_id >= 0)
		return (false);
	result_status(entry,
	    store_in_limbo(s, l) ? BK_EUNKNOWNSTATE : BK_ENOENTRY);
	return (true);
}

static struct bk_bytes
in_memtables(const struct store *s, const struct ledger *l, int64_t entry_id)
{
	struct bk_bytes bytes;

	bytes = memtable_find(s->active, l->id, entry_id);
	if (bytes.data == NULL && s->frozen != NULL &&
	    memtable_number(s->frozen) >= store_min_log(s, l))
		bytes = memtable_find(s->frozen, l->id, entry_id);
	return (bytes);
}

static bool
from_memory(const struct store *s, const struct ledger *l, int64_t entry_id,
    struct store_entry *entry)
{
	struct bk_bytes bytes = in_memtables(s, l, entry_id);

	if (bytes.data == NULL)
		return (false);
	result_copy(entry, bytes);
	return (true);
}

static bool
from_cache(const struct store *s, const struct ledger *l, int64_t entry_id,
    struct store_entry *entry)
{
	struct bk_bytes bytes;
	struct loaded_extent *x;

	x = cache_find(s->reads->cache, l->id, entry_id, &bytes);
	if (x == NULL)
		return (false);
	result_loaded(entry, x, bytes);
	return (true);
}

static void
lookup_init(const struct store *s, const struct ledger *l, int64_t entry_id,
    bool may_wait, struct lookup *lookup)
{
	*lookup = (struct lookup){
	    .set = s->set,
	    .logs = s->logs,
	    .ledger_id = l->id,
	    .entry_id = entry_id,
	    .min_log = store_min_log(s, l),
	    .may_wait = may_wait,
	};
}

/* Fill in *entry from the result of a lookup. The ledger must not have been
 * deleted since the lookup began. */
static void
result_lookup(struct store *s, const struct ledger *l,
    const struct lookup *lookup, enum lookup_result result,
    struct loaded_extent *found, struct store_entry *entry)
{
	/* If the lookup found damage, put the affected ledgers in limbo. Skip
	 * this if `l` is already in limbo, because store_limbo_range() scans
	 * the whole ledger table. */
	if (lookup->is_damaged && !l->limbo)
		store_limbo_range(s, lookup->damage.low, lookup->damage.high);
	if (result == LOOKUP_FOUND)
		result_loaded(entry, found,
		    extent_find(found->bytes, lookup->entry_id));
	else if (result == LOOKUP_FAILED || lookup->is_damaged)
		result_status(entry, BK_EIO);
	else
		result_status(entry,
		    store_in_limbo(s, l) ? BK_EUNKNOWNSTATE : BK_ENOENTRY);
}

static void
cache_extent(struct store_reads *r, struct loaded_extent *found)
{
	/* Do not cache an extent whose entries may have newer copies. */
	if (found->bytes.len <= EXTENT_MAX && !found->is_overlapped)
		cache_put(r->cache, found);
	if (!r->was_used)
		bk_timer_set(r->idle_timer, IDLE_AFTER);
	r->was_used = true;
}

static bool
from_files(struct store *s, const struct ledger *l, int64_t entry_id,
    struct store_entry *entry)
{
	struct loaded_extent *found = NULL;
	enum lookup_result result;
	struct lookup lookup;

	lookup_init(s, l, entry_id, false, &lookup);
	result = lookup_entry(&lookup, &found);
	if (result == LOOKUP_WOULD_WAIT)
		return (false);
	result_lookup(s, l, &lookup, result, found, entry);
	if (found != NULL && result == LOOKUP_FOUND) {
		cache_extent(s->reads, found);
		loaded_extent_unref(found);
	}
	return (true);
}

/* Try to read the entry without blocking. Return whether *entry is filled
 * in. */
static bool
from_any_source(struct store *s, int64_t ledger_id, int64_t *entry_id,
    struct store_entry *entry)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	return (from_ledger(s, l, entry_id, entry) ||
	    from_memory(s, l, *entry_id, entry) ||
	    from_cache(s, l, *entry_id, entry) ||
	    from_files(s, l, *entry_id, entry));
}

void
store_find(struct store *s, const struct ledger *l, int64_t entry_id,
    struct store_entry *entry)
{
	struct loaded_extent *found = NULL;
	enum lookup_result result;
	struct lookup lookup;

	*entry = (struct store_entry){.bytes = in_memtables(s, l, entry_id)};
	if (entry->bytes.data != NULL || from_cache(s, l, entry_id, entry))
		return;
	lookup_init(s, l, entry_id, true, &lookup);
	result = lookup_entry(&lookup, &found);
	if (result == LOOKUP_FOUND) {
		result_loaded(entry, found,
		    extent_find(found->bytes, entry_id));
		cache_extent(s->reads, found);
		loaded_extent_unref(found);
	} else if (result == LOOKUP_ABSENT)
		entry->status = lookup.is_damaged ? BK_EDAMAGE : BK_ENOENTRY;
	else
		entry->status = BK_EIO;
}

/* Functions that queue and run disk reads on the reader thread. */

static void read_job_done(struct bk_job *job);

static void
read_job_run(struct bk_job *job)
{
	struct read_job *g = (struct read_job *)(void *)job;

	g->result = lookup_entry(&g->lookup, &g->found);
}

/* Start the disk read for the first read in the queue. */
static int
read_job_start(struct read_job *g)
{
	struct store *s = g->s;
	const struct waiter *w = STAILQ_FIRST(&g->waiters);
	const struct ledger *l = ledgers_find(s->ledgers, g->ledger_id);

	fileset_unref(g->set);
	g->set = fileset_ref(s->set);
	g->found = NULL;
	lookup_init(s, l, w->entry_id, true, &g->lookup);
	return (bk_worker_thread_submit(s->reader, &g->job, w->is_urgent));
}

static void
waiter_complete(struct read_job *g, struct waiter *w, struct store_entry *entry)
{
	STAILQ_REMOVE_HEAD(&g->waiters, link);
	g->s->reads->nwaiting--;
	w->cb(w->arg, entry);
	free(w);
}

static void
read_job_free(struct read_job *g)
{
	HASH_DEL(g->s->reads->table, g);
	fileset_unref(g->set);
	free(g);
}

/* Deliver the result of the disk read to the first queued read. If the entry
 * was not found and the index files have changed meanwhile, leave the read
 * queued for a retry. */
static void
serve_first(struct read_job *g)
{
	struct store *s = g->s;
	struct waiter *w = STAILQ_FIRST(&g->waiters);
	const struct ledger *l = ledgers_find(s->ledgers, g->ledger_id);
	struct store_entry entry;

	if (!g->job.was_run)
		result_status(&entry, BK_EIO);
	else if (store_was_removed(s, l, g->lookup.min_log))
		result_status(&entry, BK_ENOLEDGER);
	else if (g->result != LOOKUP_FOUND && g->set != s->set)
		/* An index merge or compaction may have moved the entry. Leave
		 * the read queued, so that it is retried. */
		return;
	else
		result_lookup(s, l, &g->lookup, g->result, g->found, &entry);
	waiter_complete(g, w, &entry);
}

/* Complete queued reads in order while they need no disk access. Start a disk
 * read for the first one that needs the disk. */
static void
serve_others(struct read_job *g)
{
	struct store_entry entry;
	struct waiter *w;

	while ((w = STAILQ_FIRST(&g->waiters)) != NULL) {
		if (g->s->is_closing)
			result_status(&entry, BK_EIO);
		else if (!from_any_source(g->s, g->ledger_id, &w->entry_id,
			     &entry)) {
			if (read_job_start(g) == 0)
				return;
			result_status(&entry, BK_EIO);
		}
		waiter_complete(g, w, &entry);
	}
	read_job_free(g);
}

/* Return whether the loaded extent may be cached: the file set is unchanged and
 * the ledger has not been deleted. */
static bool
is_cacheable(const struct read_job *g)
{
	const struct store *s = g->s;

	return (g->set == s->set &&
	    !store_was_removed(s, ledgers_find(s->ledgers, g->ledger_id),
		g->lookup.min_log));
}

static void
read_job_done(struct bk_job *job)
{
	struct read_job *g = (struct read_job *)(void *)job;
	struct loaded_extent *found;

	found = job->was_run && g->result == LOOKUP_FOUND ? g->found : NULL;
	if (found != NULL && is_cacheable(g))
		cache_extent(g->s->reads, found);
	serve_first(g);
	loaded_extent_unref(found);
	serve_others(g);
}

static uint64_t
read_job_key(int64_t ledger_id, bool is_urgent)
{
	return ((uint64_t)ledger_id * 2 + is_urgent);
}

static struct read_job *
read_job_new(struct store *s, int64_t ledger_id, bool is_urgent)
{
	struct read_job *g = calloc(1, sizeof(*g));

	if (g == NULL)
		return (NULL);
	g->job = (struct bk_job){.run = read_job_run, .done = read_job_done};
	g->s = s;
	g->ledger_id = ledger_id;
	g->key = read_job_key(ledger_id, is_urgent);
	STAILQ_INIT(&g->waiters);
	HASH_ADD(hh, s->reads->table, key, sizeof(g->key), g);
	if (g->add_failed) {
		free(g);
		return (NULL);
	}
	return (g);
}

/* Queue a read. Return BK_OK, or the status with which it fails immediately. */
static enum bk_status
queue_read(struct store *s, int64_t ledger_id, const struct waiter *what)
{
	uint64_t key = read_job_key(ledger_id, what->is_urgent);
	struct waiter *w = malloc(sizeof(*w));
	struct read_job *g;
	bool is_new;

	if (w == NULL)
		return (BK_EIO);
	*w = *what;
	HASH_FIND(hh, s->reads->table, &key, sizeof(key), g);
	is_new = g == NULL;
	if (is_new)
		g = read_job_new(s, ledger_id, what->is_urgent);
	if (g == NULL) {
		free(w);
		return (BK_EIO);
	}
	STAILQ_INSERT_TAIL(&g->waiters, w, link);
	if (is_new && read_job_start(g) == -1) {
		read_job_free(g);
		free(w);
		return (BK_EIO);
	}
	s->reads->nwaiting++;
	return (BK_OK);
}

bool
store_read(struct store *s, int64_t ledger_id, int64_t entry_id, bool urgent,
    struct store_entry *entry, store_read_cb *cb, void *arg)
{
	struct waiter w = {.is_urgent = urgent, .cb = cb, .arg = arg};
	enum bk_status status = BK_ETOOMANY;

	s->stats.reads++;
	if (ledger_id < 0 || entry_id < -1) {
		result_status(entry, BK_EBADREQ);
		return (true);
	}
	if (from_any_source(s, ledger_id, &entry_id, entry))
		return (true);
	w.entry_id = entry_id;
	if (urgent || s->reads->nwaiting < WAITING_MAX)
		status = queue_read(s, ledger_id, &w);
	if (status == BK_OK)
		return (false);
	result_status(entry, status);
	return (true);
}
