/*
 * store_read.c - reads entries from the memtables, the extent cache or the
 * files.
 *
 * Files are read on the event loop thread if the data is in the page cache, and
 * otherwise on the reader thread. Each ledger has at most one ordinary and one
 * urgent disk read in progress. Further reads queue behind it, and usually find
 * their entry in the extent that it loaded.
 *
 * Clients that read a backlog must not delay adds, so two kinds of read always
 * use the reader thread. The first is a read of entry batches. The second is a
 * sequential reader's load of its next extent, which would also make the kernel
 * start to read ahead.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/recent_times.h"
#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>

/* Limit on queued reads. Further reads fail with BK_ETOOMANY. */
#define WAITING_MAX 16384

/* A request to read an entry. If it needs the disk, it waits in its ledger's
 * queue (struct read_job). */
struct waiter {
	int64_t entry_id;
	bool is_urgent;
	bool wants_batches;
	struct store_range range;
	store_read_cb *cb;
	void *arg;
	STAILQ_ENTRY(waiter) link;
};
STAILQ_HEAD(waiter_list, waiter);

/* The disk read in progress for one ledger, and the reads queued behind it.
 * Urgent reads have a separate queue. */
struct read_job {
	struct bk_thread_job job;
	struct store *s;
	UT_hash_handle hh;
	uint64_t key; /* Hash key: 2 * ledger_id, plus 1 for urgent reads. */
	int64_t ledger_id;
	/* The queued reads. The disk read in progress is for the first of
	 * them. */
	struct waiter_list waiters;
	struct fileset *set;
	struct lookup lookup;
	enum lookup_result result;
	struct loaded_extent *found;
	int64_t duration; /* How long the disk read took. */
	/* Used only by store_read_batches(): the highest entry id and the most
	 * bytes to return, and the batches that were read. */
	int64_t last;
	size_t max_size;
	struct bk_buf batches;
};

struct store_reads {
	struct read_job *table;
	struct bk_zstd zstd; /* Compression context for the reader thread. */
	size_t nwaiting;
	struct bk_recent_times durations;
};

struct store_reads *
store_reads_new(void)
{
	return (xcalloc(1, sizeof(struct store_reads)));
}

void
store_reads_free(struct store_reads *r)
{
	if (r == NULL)
		return;
	bk_zstd_fini(&r->zstd);
	free(r);
}

void
store_reads_trim(struct store *s)
{
	struct store_reads *r = s->reads;

	cache_clear(s->cache);
	if (r->table == NULL)
		bk_zstd_fini(&r->zstd);
}

void
store_disk_times(const struct store *s, int64_t *sync_ns, int64_t *read_ns)
{
	*sync_ns = journal_recent_sync_time(s->journal);
	*read_ns = bk_recent_times_min(&s->reads->durations, bk_clock_now());
}

/* Functions that fill in and release the result of a read. */

static void
result_status(struct store_entry *entry, enum bk_status status)
{
	*entry = (struct store_entry){.status = status};
}

/* Make `bytes` the data of the read result *entry, which takes over the
 * buffer. */
static void
result_take(struct store *s, struct bk_buf *bytes, struct store_entry *entry)
{
	s->trim.read_bytes += bk_buf_len(bytes);
	*entry = (struct store_entry){.status = BK_OK,
	    .bytes = bk_buf_content(bytes),
	    .owner = bytes->data};
	bk_buf_init(bytes);
}

/* Fill in the read result *entry from `copy`, the stored copy of the requested
 * entry, and release `copy`. */
static void
result_copy(struct store *s, const struct ledger *l, const struct waiter *w,
    struct copy *copy, struct store_entry *entry)
{
	struct bk_buf bytes = {0};
	int64_t time_ms;

	if ((w->wants_batches ? store_gather(s, l, copy, &w->range, &bytes) :
				copy_rebuild(s, copy, &bytes, &time_ms)) == 0)
		result_take(s, &bytes, entry);
	else
		result_status(entry, BK_EIO);
	bk_buf_fini(&bytes);
	copy_release(copy);
}

static void
result_extent(struct store *s, const struct ledger *l, const struct waiter *w,
    struct loaded_extent *x, struct store_entry *entry)
{
	struct copy copy;

	copy_of_extent(&copy, x, w->entry_id);
	result_copy(s, l, w, &copy, entry);
}

void
store_entry_release(struct store_entry *entry)
{
	free(entry->owner);
	entry->owner = NULL;
}

/* The from_*() functions below each try to complete a read from one source, and
 * appear in the order in which they are tried. Each returns true if it has
 * stored the read's result in *entry. */

/* Check a read against the ledger's in-memory state. If the ledger is unknown
 * or the entry id is out of range, store an error in *entry and return true. If
 * *entry_id is -1, replace it by the ledger's last entry id. */
static bool
from_ledger(const struct store *s, int64_t ledger_id, const struct ledger *l,
    int64_t *entry_id, struct store_entry *entry)
{
	if (l == NULL || l->deleted) {
		result_status(entry,
		    l == NULL && store_in_limbo(s, ledger_id, l) ?
			BK_EUNKNOWNSTATE :
			BK_ENOLEDGER);
		return (true);
	}
	if (*entry_id == -1)
		*entry_id = l->last_entry;
	if (*entry_id <= l->last_entry && *entry_id >= 0)
		return (false);
	result_status(entry,
	    store_in_limbo(s, ledger_id, l) ? BK_EUNKNOWNSTATE : BK_ENOENTRY);
	return (true);
}

static bool
from_memtables(struct store *s, const struct ledger *l, const struct waiter *w,
    struct store_entry *entry)
{
	struct copy copy;
	int r = copy_find_unflushed(s, l, w->entry_id, &copy);

	if (r == 1)
		result_copy(s, l, w, &copy, entry);
	else if (r == -1)
		result_status(entry, BK_EIO);
	return (r != 0);
}

static bool
from_cache(struct store *s, const struct ledger *l, const struct waiter *w,
    struct store_entry *entry)
{
	struct loaded_extent *x = cache_find(s->cache, l->id, w->entry_id);

	if (x != NULL)
		result_extent(s, l, w, x, entry);
	return (x != NULL);
}

static void
lookup_init(struct store *s, const struct ledger *l, int64_t entry_id,
    bool may_wait, struct lookup *lookup)
{
	*lookup = (struct lookup){
	    .set = s->set,
	    .logs = s->logs,
	    .ledger_id = l->id,
	    .entry_id = entry_id,
	    .min_log = store_min_log(s, l),
	    .may_wait = may_wait,
	    .zstd = &s->zstd,
	};
}

/* Return the status of a read from the result of its lookup. The ledger must not
 * have been deleted since the lookup began. */
static enum bk_status
lookup_status(struct store *s, const struct ledger *l,
    const struct lookup *lookup, enum lookup_result result)
{
	/* If the lookup found damage, put the affected ledgers in limbo. Skip
	 * this if `l` is already in limbo, because store_limbo_range() scans
	 * the whole ledger table. */
	if (lookup->is_damaged && !l->limbo)
		store_limbo_range(s, lookup->damage.low, lookup->damage.high);
	if (result == LOOKUP_FOUND)
		return (BK_OK);
	if (result == LOOKUP_FAILED || lookup->is_damaged)
		return (BK_EIO);
	return (store_in_limbo(s, l->id, l) ? BK_EUNKNOWNSTATE : BK_ENOENTRY);
}

static bool
from_files(struct store *s, const struct ledger *l, const struct waiter *w,
    struct store_entry *entry)
{
	struct loaded_extent *found = NULL;
	enum lookup_result result;
	struct lookup lookup;

	if (cache_find(s->cache, l->id, w->entry_id - 1) != NULL)
		return (false);
	lookup_init(s, l, w->entry_id, false, &lookup);
	result = lookup_entry(&lookup, &found);
	if (result == LOOKUP_WOULD_WAIT)
		return (false);
	result_status(entry, lookup_status(s, l, &lookup, result));
	if (result == LOOKUP_FOUND) {
		store_cache_extent(s, found);
		result_extent(s, l, w, found, entry);
		loaded_extent_unref(found);
	}
	return (true);
}

/* Try to read the entry without blocking. Return whether *entry is filled
 * in. */
static bool
from_any_source(struct store *s, int64_t ledger_id, struct waiter *w,
    struct store_entry *entry)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);

	if (from_ledger(s, ledger_id, l, &w->entry_id, entry) ||
	    from_memtables(s, l, w, entry))
		return (true);
	return (!w->wants_batches &&
	    (from_cache(s, l, w, entry) || from_files(s, l, w, entry)));
}

enum bk_status
store_find(struct store *s, const struct ledger *l, int64_t entry_id,
    struct copy *copy)
{
	int r = copy_find_unflushed(s, l, entry_id, copy);
	struct loaded_extent *x;
	enum lookup_result result;
	struct lookup lookup;

	if (r != 0)
		return (r == 1 ? BK_OK : BK_EIO);
	if ((x = cache_find(s->cache, l->id, entry_id)) != NULL) {
		copy_of_extent(copy, x, entry_id);
		return (BK_OK);
	}
	lookup_init(s, l, entry_id, true, &lookup);
	result = lookup_entry(&lookup, &x);
	if (result == LOOKUP_ABSENT)
		return (lookup.is_damaged ? BK_EDAMAGE : BK_ENOENTRY);
	if (result != LOOKUP_FOUND)
		return (BK_EIO);
	store_cache_extent(s, x);
	*copy = (struct copy){.entry_id = entry_id, .extent = x};
	return (BK_OK);
}

/* Functions that queue and run disk reads on the reader thread. */

static void read_job_done(struct bk_thread_job *job);

static void
read_job_run(struct bk_thread_job *job)
{
	struct read_job *g = (struct read_job *)(void *)job;
	int64_t began = bk_clock_now();

	g->result = lookup_entry(&g->lookup, &g->found);
	if (g->result == LOOKUP_FOUND && g->lookup.is_raw &&
	    g->found->superseded.set.n == 0)
		lookup_batches(&g->lookup, g->found, g->last, g->max_size,
		    &g->batches);
	g->duration = bk_clock_now() - began;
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
	g->lookup.zstd = &s->reads->zstd;
	g->lookup.is_raw = w->wants_batches;
	g->last = store_range_end(l, w->entry_id, &w->range);
	g->max_size = w->range.max_size;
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

/* Fill in the read result from the extent that the disk read has found. */
static void
result_found(struct read_job *g, const struct ledger *l, const struct waiter *w,
    struct store_entry *entry)
{
	struct store *s = g->s;

	store_drop_rewritten(s, l, &g->batches);
	if (bk_buf_len(&g->batches) > 0) {
		result_take(s, &g->batches, entry);
		return;
	}
	/* Cache the extent only if the set of index files is unchanged.
	 * Otherwise a flush during the read may have stored newer copies of the
	 * extent's entries. */
	if (g->set == s->set && loaded_extent_open(g->found, &s->zstd) == 0)
		store_cache_extent(s, g->found);
	result_extent(s, l, w, g->found, entry);
}

/* Complete the first queued request with the result of the disk read. If that
 * result may be outdated, leave the request queued for a retry. */
static void
serve_first(struct read_job *g)
{
	struct store *s = g->s;
	struct waiter *w = STAILQ_FIRST(&g->waiters);
	const struct ledger *l = ledgers_find(s->ledgers, g->ledger_id);
	struct store_entry entry;

	if (!g->job.was_run || s->is_closing)
		result_status(&entry, BK_EIO);
	else if (store_was_removed(s, l, g->lookup.min_log))
		result_status(&entry, BK_ENOLEDGER);
	else if (g->set != s->set &&
	    (g->result != LOOKUP_FOUND || w->wants_batches))
		/*
		 * The set of index files changed during the disk read, so the
		 * result may be outdated. Leave the read queued for a retry. A
		 * merge or compaction may have moved the entry, or a flush may
		 * have stored newer copies of other entries in the batches that
		 * were read.
		 */
		return;
	else {
		result_status(&entry,
		    lookup_status(s, l, &g->lookup, g->result));
		if (g->result == LOOKUP_FOUND)
			result_found(g, l, w, &entry);
	}
	waiter_complete(g, w, &entry);
}

/* Complete the queued requests in order, as long as their entries can be read
 * without waiting for the disk. Start a disk read for the first request that
 * must wait. */
static void
serve_others(struct read_job *g)
{
	struct store_entry entry;
	struct waiter *w;

	while ((w = STAILQ_FIRST(&g->waiters)) != NULL) {
		if (g->s->is_closing)
			result_status(&entry, BK_EIO);
		else if (!from_any_source(g->s, g->ledger_id, w, &entry)) {
			if (read_job_start(g) == 0)
				return;
			result_status(&entry, BK_EIO);
		}
		waiter_complete(g, w, &entry);
	}
	read_job_free(g);
}

static void
read_job_done(struct bk_thread_job *job)
{
	struct read_job *g = (struct read_job *)(void *)job;

	if (g->job.was_run && g->result == LOOKUP_FOUND)
		bk_recent_times_add(&g->s->reads->durations, g->duration,
		    bk_clock_now());
	serve_first(g);
	loaded_extent_unref(g->found);
	bk_buf_fini(&g->batches);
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
	struct read_job *g = xcalloc(1, sizeof(*g));

	g->job =
	    (struct bk_thread_job){.run = read_job_run, .done = read_job_done};
	g->s = s;
	g->ledger_id = ledger_id;
	g->key = read_job_key(ledger_id, is_urgent);
	STAILQ_INIT(&g->waiters);
	HASH_ADD(hh, s->reads->table, key, sizeof(g->key), g);
	return (g);
}

/* Queue a read. Return BK_OK, or the status with which it fails immediately. */
static enum bk_status
queue_read(struct store *s, int64_t ledger_id, const struct waiter *what)
{
	uint64_t key = read_job_key(ledger_id, what->is_urgent);
	struct waiter *w = xmalloc(sizeof(*w));
	struct read_job *g;
	bool is_new;

	*w = *what;
	HASH_FIND(hh, s->reads->table, &key, sizeof(key), g);
	is_new = g == NULL;
	if (is_new)
		g = read_job_new(s, ledger_id, what->is_urgent);
	STAILQ_INSERT_TAIL(&g->waiters, w, link);
	if (is_new && read_job_start(g) == -1) {
		read_job_free(g);
		free(w);
		return (BK_EIO);
	}
	s->reads->nwaiting++;
	return (BK_OK);
}

static bool
start_read(struct store *s, int64_t ledger_id, struct waiter *w,
    struct store_entry *entry)
{
	enum bk_status status = BK_ETOOMANY;

	s->stats.reads++;
	if (ledger_id < 0 || w->entry_id < -1) {
		result_status(entry, BK_EBADREQ);
		return (true);
	}
	if (from_any_source(s, ledger_id, w, entry))
		return (true);
	if (w->is_urgent || s->reads->nwaiting < WAITING_MAX)
		status = queue_read(s, ledger_id, w);
	if (status == BK_OK)
		return (false);
	result_status(entry, status);
	return (true);
}

bool
store_read(struct store *s, int64_t ledger_id, int64_t entry_id, bool urgent,
    struct store_entry *entry, store_read_cb *cb, void *arg)
{
	struct waiter w = {.entry_id = entry_id,
	    .is_urgent = urgent,
	    .cb = cb,
	    .arg = arg};

	return (start_read(s, ledger_id, &w, entry));
}

bool
store_read_batches(struct store *s, int64_t ledger_id, int64_t entry_id,
    const struct store_range *range, bool urgent, struct store_entry *entry,
    store_read_cb *cb, void *arg)
{
	struct waiter w = {.entry_id = entry_id,
	    .is_urgent = urgent,
	    .wants_batches = true,
	    .range = *range,
	    .cb = cb,
	    .arg = arg};

	return (start_read(s, ledger_id, &w, entry));
}
