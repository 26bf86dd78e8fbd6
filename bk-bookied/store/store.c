/*
 * store.c - opens and closes the ledger storage, forwards its events and
 * implements the simple queries.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/io/dirlock.h"
#include "bk-bookied/io/disk.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Bounds on the configured memtable size. A memtable grows in steps of 1
 * MiB. */
#define MEMTABLE_MIN ((size_t)2 * 1024 * 1024)
#define MEMTABLE_MAX ((size_t)1024 * 1024 * 1024)
#define MEMTABLE_DEFAULT ((size_t)64 * 1024 * 1024)
#define JOURNAL_MIN ((size_t)1024 * 1024)
/* On a small data disk, the memtable and the default ballast file are each
 * reduced to 1/FLUSH_SHARE of the disk, but not below MEMTABLE_MIN. */
#define FLUSH_SHARE 16

static thread_local char why_text[STORE_WHY];

/* Functions that handle events from the journal and the disk monitor, and call
 * the callbacks in struct store_events. */

static void
synced(void *arg, uint64_t position)
{
	struct store *s = arg;

	s->events.synced(s->arg, position);
	store_flush_if_due(s);
}

static void
journal_failed(void *arg, const char *what)
{
	store_failed(arg, what);
}

static void
on_journal_capacity(void *arg)
{
	store_update(arg);
}

/* Run the periodic housekeeping. This is called after each check of the disk
 * usage. */
static void
on_space_checked(void *arg)
{
	struct store *s = arg;
	const char *lost = dirlock_lost(NULL);
	char why[PATH_MAX + 100];

	/* No events are delivered before store_open() has finished. */
	if (s->reads == NULL || s->is_closing)
		return;
	if (lost != NULL) {
		(void)snprintf(why, sizeof(why),
		    "%s: the directory or its LOCK file was removed or replaced",
		    lost);
		store_failed(s, why);
		return;
	}
	journal_tick(s->journal);
	store_trim_if_due(s);
	store_update(s);
	if (s->events.space_checked != NULL)
		s->events.space_checked(s->arg);
}

/* Functions that open the ledger storage. */

static uint64_t
clamp(uint64_t n, uint64_t min, uint64_t max)
{
	return (n < min ? min : n > max ? max : n);
}

static enum bk_status
no_memory(void)
{
	(void)snprintf(why_text, sizeof(why_text), "out of memory");
	return (BK_ENOMEM);
}

static void
copy_dirs(struct store *s, const struct store_config *c)
{
	const char *dir;

	(void)snprintf(s->journal_full, sizeof(s->journal_full),
	    "no room for the journal in %s", c->journal_dirs[0]);
	s->ndirs = c->nledger_dirs + c->njournal_dirs;
	s->dirs = xcalloc(s->ndirs, sizeof(char *));
	s->verify = (struct verify){.data = s->dirs,
	    .ndata = c->nledger_dirs,
	    .journal = s->dirs + c->nledger_dirs,
	    .njournal = c->njournal_dirs};
	for (size_t i = 0; i < s->ndirs; i++) {
		dir = i < c->nledger_dirs ?
		    c->ledger_dirs[i] :
		    c->journal_dirs[i - c->nledger_dirs];
		s->dirs[i] = xstrdup(dir);
	}
}

/* Return `bytes`, reduced to at most 1/FLUSH_SHARE of the smallest data disk,
 * but never reduced below MEMTABLE_MIN. */
static size_t
fit_data_disks(const struct store_config *c, size_t bytes)
{
	uint64_t share;

	for (size_t i = 0; i < c->nledger_dirs; i++) {
		share = disk_space(c->ledger_dirs[i]).size / FLUSH_SHARE;
		if (share < bytes && bytes > MEMTABLE_MIN)
			bytes = (size_t)clamp(share, MEMTABLE_MIN, bytes);
	}
	return (bytes);
}

static enum bk_status
open_space(struct store *s, const struct store_config *c)
{
	struct space_config config = {
	    .ledger_dirs = (const char *const *)s->dirs,
	    .nledger_dirs = c->nledger_dirs,
	    .journal_dirs = (const char *const *)s->dirs + c->nledger_dirs,
	    .njournal_dirs = c->njournal_dirs,
	    .ballast_bytes = c->limits_ballast ?
		fit_data_disks(c, c->ballast_bytes) :
		c->ballast_bytes,
	    .flush_bytes = s->flush_bytes,
	    .high_mark = c->high_mark,
	    .low_mark = c->low_mark,
	};

	return (space_open(s->loop, &config, on_space_checked, s, &s->space,
	    why_text, sizeof(why_text)));
}

static bool
yield_writer(void *arg)
{
	struct store *s = arg;

	return (bk_worker_thread_yield(s->writer));
}

/* Create the components that need no disk access. */
static int
create_components(struct store *s, size_t open_logs)
{
	s->ledgers = ledgers_new();
	s->pool = memtable_pool_new();
	s->logs = logs_new(open_logs > 0 ? open_logs : LOGS_OPEN_MAX);
	s->writer = bk_worker_thread_new(s->loop);
	s->pause = (struct pause){.yield = yield_writer, .arg = s};
	s->reader = bk_worker_thread_new(s->loop);
	s->cache = cache_new(s->memtable_bytes);
	s->flush = store_flush_new(s);
	s->tasks = store_tasks_new(s);
	s->scrub = store_scrub_new(s);
	if (s->writer != NULL && s->reader != NULL && s->cache != NULL)
		return (0);
	return (-1);
}

/* Return how many bytes the journal may write before it needs a memtable flush.
 * The limit is normally two segments of the maximum size. It is higher if the
 * memtable is larger than the default, because the journal would otherwise
 * force a flush before that memtable is full. */
static uint64_t
journal_limit(const struct store *s, const struct store_config *c)
{
	uint64_t segment = clamp(c->journal_max, JOURNAL_MIN, MEMTABLE_MAX);

	if (s->memtable_bytes <= MEMTABLE_DEFAULT)
		return (2 * segment);
	return (2 * segment * s->memtable_bytes / MEMTABLE_DEFAULT);
}

static enum bk_status
open_journal(struct store *s, const struct store_config *c,
    struct journal_replay_info *found)
{
	static const struct journal_events events = {synced, journal_failed,
	    on_journal_capacity};
	struct journal_config config = {
	    .dirs = (const char *const *)s->dirs + c->nledger_dirs,
	    .ndirs = c->njournal_dirs,
	    .segment_min = JOURNAL_MIN,
	    .segment_max = c->journal_max,
	    .flush_bytes = journal_limit(s, c),
	    .checkpoint = index_max_position(s->set->files, s->set->n),
	    .accept_damage = c->accept_damage,
	    .manifest = s->manifest,
	};
	struct journal *journal = NULL;
	enum bk_status status;
	const char *why = NULL;

	status = journal_open(s->loop, &config, &events, s, store_replay_record,
	    &journal, found, &why);
	if (status != BK_OK) {
		(void)snprintf(why_text, sizeof(why_text), "%s", why);
		return (status);
	}
	s->journal = journal;
	if (found->damaged) {
		(void)snprintf(s->verify.why, sizeof(s->verify.why), "%s", why);
		status = store_accept_loss(s, BK_EDAMAGE, why_text);
	}
	if (status == BK_OK)
		status = store_check_position(s, c, why_text);
	/* If data was lost, mark all ledgers as possibly missing entries (in
	 * limbo). Do this after the replay, because a replayed journal record
	 * can clear limbo_all. */
	if (s->has_loss)
		s->limbo_all = true;
	return (status);
}

static void
summarize_replay(struct store *s, const struct journal_replay_info *found,
    struct store_replay *replay)
{
	(void)snprintf(s->torn_file, sizeof(s->torn_file), "%s",
	    found->torn_file);
	*replay = (struct store_replay){
	    .batches = found->batches,
	    .entries = found->records,
	    .torn_bytes = found->torn_bytes,
	    .torn_file = s->torn_file[0] != '\0' ? s->torn_file : NULL,
	    .torn_offset = found->torn_offset,
	};
}

/* Called when accept_damage has let the bookie start despite data loss. Write
 * to disk which ledgers are in limbo, and stop using the damaged journal
 * segments. The next start then does not need accept_damage, even after a
 * crash. If the disks are full, do nothing and return BK_OK. */
static enum bk_status
commit_loss(struct store *s)
{
	int r = store_flush_active(s, s->last_position);
	const char *why =
	    "cannot write the journal's entries to the data directories; "
	    "correct the error above and start the bookie again";
	enum bk_status status = BK_ESYS;

	if (r == 1)
		return (BK_OK);
	if (r == 0)
		status = journal_release_replayed(s->journal, &why);
	if (status != BK_OK)
		(void)snprintf(why_text, sizeof(why_text), "%s", why);
	return (status);
}

/* Lock the directories, load the files and then replay the journal. */
static enum bk_status
open_all(struct store *s, const struct store_config *c,
    struct store_replay *replay)
{
	struct journal_replay_info found = {0};
	enum bk_status status;
	uint64_t synced_position;

	status = open_space(s, c);
	if (status == BK_OK && create_components(s, c->open_logs) == -1)
		status = no_memory();
	if (status == BK_OK)
		status = store_manifest_open(s, c, why_text);
	if (status == BK_OK)
		status = store_load(s, why_text);
	if (status != BK_OK)
		return (status);
	s->active = memtable_new(s->pool, s->next_log++, memtable_base_first());
	pool_set_bulk(s->pool, true);
	status = open_journal(s, c, &found);
	pool_set_bulk(s->pool, false);
	if (status != BK_OK)
		return (status);
	if (!store_save_limbo(s))
		return (no_memory());
	synced_position = journal_synced(s->journal);
	s->last_position = synced_position;
	s->aged_position = synced_position;
	ledgers_age(s->ledgers, journal_filling(s->journal), synced_position);
	if (s->has_loss && (status = commit_loss(s)) != BK_OK)
		return (status);
	s->reads = store_reads_new();
	summarize_replay(s, &found, replay);
	store_compact_rate(s, c->compact_rate);
	store_scrub_every(s, c->scrub_every);
	/* Record whether the disks are full now. The mode() callback runs only
	 * when that changes. */
	s->was_full = store_why_full(s) != NULL;
	/* If startup found data loss, commit_loss() tried to flush the
	 * resulting limbo flags. If that failed because the disks were full,
	 * retry the flush in the background. */
	if (s->has_loss && memtable_count(s->active) > 0)
		store_freeze(s);
	store_flush_if_due(s);
	task_start_next(s);
	store_reclaim(s);
	return (BK_OK);
}

static void
store_free(struct store *s)
{
	bk_worker_thread_free(s->reader);
	bk_worker_thread_free(s->writer);
	store_flush_free(s->flush);
	store_tasks_free(s->tasks);
	store_scrub_free(s->scrub);
	store_inventory_free(s->inventory);
	store_reads_free(s->reads);
	cache_free(s->cache);
	bk_zstd_fini(&s->zstd);
	bk_batch_reader_fini(&s->added);
	bk_buf_fini(&s->added_entry);
	memtable_free(s->frozen);
	memtable_free(s->active);
	memtable_pool_free(s->pool);
	fileset_unref(s->set);
	logs_free(s->logs);
	manifest_close(s->manifest);
	ledgers_free(s->ledgers);
	space_close(s->space);
	for (size_t i = 0; s->dirs != NULL && i < s->ndirs; i++)
		free(s->dirs[i]);
	free(s->dirs);
	free(s);
}

enum bk_status
store_open(struct bk_loop *loop, const struct store_config *config,
    const struct store_events *events, void *arg, struct store **store,
    struct store_replay *replay, const char **why)
{
	struct store *s = xcalloc(1, sizeof(*s));
	enum bk_status status;

	*why = why_text;
	s->loop = loop;
	s->events = *events;
	s->arg = arg;
	s->compresses = !config->no_compression;
	s->accept_damage = config->accept_damage;
	s->memtable_bytes =
	    (size_t)clamp(config->memtable_bytes, MEMTABLE_MIN, MEMTABLE_MAX);
	s->flush_bytes = fit_data_disks(config, s->memtable_bytes);
	copy_dirs(s, config);
	status = open_all(s, config, replay);
	if (status == BK_OK) {
		*store = s;
		return (BK_OK);
	}
	s->is_closing = true;
	(void)journal_close(s->journal);
	s->journal = NULL;
	store_free(s);
	return (status);
}

/* Functions that close the ledger storage. */

/* Flush both memtables, so that the journal can be emptied. */
static void
flush_all(struct store *s)
{
	/* Flush the older memtable first. If that fails, flush neither; the
	 * next start replays both from the journal. */
	if (s->frozen != NULL &&
	    store_flush_now(s, s->frozen, s->frozen_position) != 0)
		return;
	if (memtable_count(s->active) == 0 ||
	    store_flush_now(s, s->active, s->last_position) == 0)
		journal_checkpoint(s->journal, s->last_position);
}

void
store_close(struct store *s)
{
	if (s == NULL)
		return;
	s->is_closing = true;
	bk_worker_thread_free(s->reader);
	s->reader = NULL;
	bk_worker_thread_free(s->writer);
	s->writer = NULL;
	store_cancel_sync(s);
	if (!s->has_failed)
		flush_all(s);
	if (journal_close(s->journal) == -1)
		bk_log(BK_LOG_ERROR, "cannot close the journal cleanly: %s",
		    strerror(errno));
	if (!s->has_failed && s->has_advanced &&
	    s->last_position != s->generation_position)
		store_advance(s, s->generation + 1);
	store_free(s);
}

/* Functions that query the ledger storage. */

void
store_ledger(struct store *s, int64_t ledger_id, struct store_ledger *out)
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	const struct ledger_extra *extra;

	*out = (struct store_ledger){.last_entry = -1, .lac = -1};
	out->in_limbo = store_in_limbo(s, ledger_id, l);
	if (l == NULL)
		return;
	out->unsynced = store_force(s, ledger_id);
	if (l->deleted)
		return;
	extra = ledgers_extra(s->ledgers, l);
	out->known = true;
	out->fenced = l->fenced;
	out->last_entry = l->last_entry;
	out->lac = ledgers_lac(s->ledgers, l);
	out->has_explicit_lac = extra != NULL && extra->packet_len > 0;
}

size_t
store_explicit_lac(struct store *s, int64_t ledger_id,
    uint8_t packet[BK_LAC_PACKET_MAX])
{
	const struct ledger *l = ledgers_find(s->ledgers, ledger_id);
	const struct ledger_extra *extra;

	if (l == NULL || l->deleted)
		return (0);
	extra = ledgers_extra(s->ledgers, l);
	if (extra == NULL)
		return (0);
	memcpy(packet, extra->packet, extra->packet_len);
	return (extra->packet_len);
}

struct collect {
	int64_t *ids;
	size_t n;
	bool with_tombstones;
};

static void
collect_id(void *arg, struct ledger *l)
{
	struct collect *c = arg;

	if (!l->deleted || c->with_tombstones)
		c->ids[c->n++] = l->id;
}

static int
by_id(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return (*x < *y ? -1 : *x > *y);
}

static void
list_ids(struct store *s, bool with_tombstones, int64_t **ids, size_t *n)
{
	struct collect c = {.with_tombstones = with_tombstones};

	c.ids = xmalloc((ledgers_count(s->ledgers) + 1) * sizeof(*c.ids));
	ledgers_each(s->ledgers, collect_id, &c);
	qsort(c.ids, c.n, sizeof(*c.ids), by_id);
	*ids = c.ids;
	*n = c.n;
}

void
store_ledgers(struct store *s, int64_t **ids, size_t *n)
{
	list_ids(s, false, ids, n);
}

void
store_used_ids(struct store *s, int64_t **ids, size_t *n)
{
	list_ids(s, true, ids, n);
}

int
store_space(struct store *s, int64_t *total, int64_t *free_bytes)
{
	return (space_usage(s->space, total, free_bytes));
}

int64_t
store_reserved_space(const struct store *s)
{
	return (space_reserved(s->space));
}

void
store_stats(const struct store *s, struct store_stats *f)
{
	*f = s->stats;
	f->journal_bytes = journal_live_bytes(s->journal);
	f->ledgers = ledgers_count(s->ledgers);
	f->index_files = s->set->n;
	f->log_files = logs_count(s->logs);
	f->log_bytes = logs_bytes(s->logs);
	f->memtable_bytes = memtable_bytes(s->active);
	if (s->frozen != NULL)
		f->memtable_bytes += memtable_bytes(s->frozen);
}

void
store_sync_times(const struct store *s, struct bk_hist *times)
{
	journal_sync_latency(s->journal, times);
}
