/*
 * log_read.c - reads log entries by position.
 *
 * An entry that is not cached is read from its ledger. All reads of one ledger
 * share a reader, which serves them in ascending order and fetches consecutive
 * entries together. Compaction may replace a ledger with a copy during a read.
 * The read is then retried on the ledger that the shard's metadata now lists.
 */
#include "hub-relay/persistence/log_impl.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/record.h"

#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define RUN_MAX 64     /* maximum entries fetched together */
#define SOURCES_IDLE 2 /* idle readers kept open per log */

struct log_read {
	struct log *log;
	struct bk_shard_position pos;
	log_read_cb *cb;
	void *arg;
	bool as_stored; /* the callback accepts a packed entry */
	/* The open ledger that serves this read; NULL once the read is
	 * complete. */
	struct source *source;
	/* True if the read is in source.reads, the tree that is sorted by entry
	 * id. False if it is in the queue source.waiting, because its ledger is
	 * not open yet. */
	bool sorted;
	int64_t ledger_id; /* the ledger that is being read */
	/* Id of the entry to read from ledger `ledger_id`. It is set once that
	 * ledger is open. */
	int64_t entry_id;
	/* Sequence number of this read among all reads of the log, starting at
	 * 1. */
	uint64_t number;
	union {
		TAILQ_ENTRY(log_read) queue;
		RB_ENTRY(log_read) tree;
	} link;
	struct cached_entry *result;
	enum bk_status status;
};

RB_HEAD(read_tree, log_read);

/* A ledger that is open for reading. */
struct source {
	LIST_ENTRY(source) link; /* most recently used first */
	struct log *log;
	struct bk_fiber *opener;
	int64_t ledger_id;
	struct bk_reader *reader;
	bool copy;
	/* Reads can start, because the ledger is open. If the ledger was
	 * written by compaction, its table of original log positions (`table`)
	 * has been loaded too. */
	bool ready;
	/* Compaction copies the needed entries of several ledgers into a new
	 * one. For such a ledger, this table gives the original log position of
	 * each entry. */
	struct copy_table table;
	enum bk_status table_status;
	/* Reads that wait for the ledger to be opened. */
	struct read_queue waiting;
	struct read_tree reads; /* pending reads, ordered by entry id */
	bool reading;
	/* Reading is paused until the next loop iteration, so that the event
	 * loop can serve subscribers. */
	bool paused;
	size_t burst; /* bytes read since the last pause */
	int64_t next; /* next entry id to read */
	int64_t last; /* last entry id of the range that is being read */
};

static int
by_entry(const struct log_read *a, const struct log_read *b)
{
	if (a->entry_id != b->entry_id)
		return (a->entry_id < b->entry_id ? -1 : 1);
	return ((a->number > b->number) - (a->number < b->number));
}

RB_PROTOTYPE(read_tree, log_read, link.tree, by_entry)
RB_GENERATE(read_tree, log_read, link.tree, by_entry)

static void submit(struct log_read *r, int64_t missing_ledger);
static void read_next_run(struct source *s);

/* Functions that record the result of a read and call its callback. */

static void
complete_read(struct log_read *r, enum bk_status status, struct cached_entry *k)
{
	r->source = NULL;
	r->status = status;
	r->result = k != NULL ? cached_ref(k) : NULL;
	TAILQ_INSERT_TAIL(&r->log->completed, r, link.queue);
	log_wake(r->log);
}

/* Fail a read, and set its entry id to UINT32_MAX. That value tells the read's
 * callback that all later entries of the same ledger would fail with the same
 * status. */
static void
fail_rest_of_ledger(struct log_read *r, enum bk_status status)
{
	r->pos.entry = UINT32_MAX;
	complete_read(r, status, NULL);
}

static void
call_back(struct log_read *r)
{
	struct cached_entry *k = r->result;
	log_read_cb *cb = r->cb;
	enum bk_status status = r->status;
	void *arg = r->arg;
	struct log_entry missing = {.pos = r->pos};

	if (status != BK_OK && status != BK_ENOENTRY && status != LOG_LOST)
		log_set_error(r->log, r->ledger_id, status);
	if (k != NULL && !r->as_stored)
		cached_unpack(k);
	free(r);
	cb(arg, status, k != NULL ? &k->entry : &missing);
	cached_unref(k);
}

/* Resume the paused readers, and call the callbacks of the reads that have
 * completed. Reads that complete during these callbacks wait for the next loop
 * iteration. */
void
log_reads_complete(struct log *l)
{
	struct log_read *r, *last = TAILQ_LAST(&l->completed, read_queue);
	bool more = last != NULL;
	struct source *s;

	LIST_FOREACH(s, &l->sources, link) {
		if (s->paused)
			bk_reader_resume(s->reader);
		s->paused = false;
	}
	while (more && !l->pins.freed &&
	    (r = TAILQ_FIRST(&l->completed)) != NULL) {
		more = r != last;
		TAILQ_REMOVE(&l->completed, r, link.queue);
		call_back(r);
	}
	if (!l->pins.freed && !TAILQ_EMPTY(&l->completed))
		log_wake(l);
}

/* Functions that manage the ledgers that are open for reading. */

static void
source_free(struct source *s)
{
	struct log_read *r;

	while ((r = TAILQ_FIRST(&s->waiting)) != NULL) {
		TAILQ_REMOVE(&s->waiting, r, link.queue);
		free(r);
	}
	while ((r = RB_MIN(read_tree, &s->reads)) != NULL) {
		RB_REMOVE(read_tree, &s->reads, r);
		free(r);
	}
	LIST_REMOVE(s, link);
	bk_fiber_cancel(&s->opener);
	bk_reader_free(s->reader);
	copy_table_fini(&s->table);
	free(s);
}

static bool
is_idle(const struct source *s)
{
	return (s->ready && !s->reading && RB_EMPTY(&s->reads));
}

/* Keep the SOURCES_IDLE most recently used idle readers, and close the other
 * idle ones. */
static void
drop_idle(struct log *l)
{
	struct source *s, *next;
	size_t idle = 0;

	for (s = LIST_FIRST(&l->sources); s != NULL; s = next) {
		next = LIST_NEXT(s, link);
		if (is_idle(s) && ++idle > SOURCES_IDLE)
			source_free(s);
	}
}

/* Handle a ledger that cannot be read. If the ledger was deleted, its entries
 * may have been copied to another one, so submit the pending reads again. After
 * any other error, fail them. */
static void
source_failed(struct source *s, enum bk_status status)
{
	struct read_queue reads = TAILQ_HEAD_INITIALIZER(reads);
	int64_t ledger_id = s->ledger_id;
	struct log_read *r;

	TAILQ_CONCAT(&reads, &s->waiting, link.queue);
	while ((r = RB_MIN(read_tree, &s->reads)) != NULL) {
		RB_REMOVE(read_tree, &s->reads, r);
		TAILQ_INSERT_TAIL(&reads, r, link.queue);
	}
	source_free(s);
	while ((r = TAILQ_FIRST(&reads)) != NULL) {
		TAILQ_REMOVE(&reads, r, link.queue);
		if (status == BK_ENOLEDGER)
			submit(r, ledger_id);
		else
			fail_rest_of_ledger(r, status);
	}
}

/* Functions that read entries. */

/* Complete all pending reads of one entry. */
static void
complete_entry(struct source *s, int64_t entry_id, enum bk_status status,
    struct cached_entry *k)
{
	struct log_read *r, *next, from = {.entry_id = entry_id};

	for (r = RB_NFIND(read_tree, &s->reads, &from);
	     r != NULL && r->entry_id == entry_id; r = next) {
		next = RB_NEXT(read_tree, &s->reads, r);
		RB_REMOVE(read_tree, &s->reads, r);
		if (k == NULL && !s->copy &&
		    entry_id > bk_reader_lac(s->reader))
			fail_rest_of_ledger(r, status);
		else
			complete_read(r, status, k);
	}
}

static struct cached_entry *
cache_payload(struct source *s, struct bk_shard_position pos,
    struct bk_bytes payload)
{
	uint8_t *data = xmalloc(MAX(payload.len, 1));
	struct cached_entry *k;

	s->log->read_at = bk_now(log_env(s->log));
	if (payload.len > 0)
		memcpy(data, payload.data, payload.len);
	k = cached_new(s->log->cache_key, data, payload.len);
	k->entry.pos = pos;
	cache_add(s->log->cache, k);
	return (k);
}

static bool
on_entry(void *arg, const struct bk_read_entry *e)
{
	struct log_read *r, from = {.entry_id = e->entry_id};
	struct source *s = arg;
	struct cached_entry *k;

	s->next = e->entry_id + 1;
	r = RB_NFIND(read_tree, &s->reads, &from);
	/* Skip the entry if its read was cancelled. */
	if (r == NULL || r->entry_id != e->entry_id)
		return (true);
	if (s->copy && e->payload.len <= ENTRY_HEAD) {
		complete_entry(s, e->entry_id,
		    e->payload.len == COPY_LOST_SIZE ? LOG_LOST : BK_ENOENTRY,
		    NULL);
		return (true);
	}
	k = cache_payload(s, r->pos, e->payload);
	complete_entry(s, e->entry_id, BK_OK, k);
	cached_unref(k);
	/*
	 * Pause the reader after about one full entry's worth of bytes, so that
	 * the event loop can serve subscribers. Decompressing the whole range
	 * at once would leave them without messages for too long.
	 */
	s->burst += e->payload.len;
	if (s->burst < LOG_ENTRY_SIZE || s->next > s->last)
		return (true);
	s->burst = 0;
	s->paused = true;
	return (false);
}

/* Return the status to report for a failed read. Return LOG_LOST if an operator
 * declared the entry lost. If the entry was acknowledged as written but no
 * bookie has it, the ledger is damaged, so return BK_EUNKNOWNSTATE. Callers
 * would take BK_ENOENTRY to mean that the entry was deleted on purpose. */
static enum bk_status
classify(const struct source *s, int64_t entry_id, enum bk_status status)
{
	if (log_lost_through(s->reader, entry_id) >= 0)
		return (LOG_LOST);
	if (status == BK_ENOENTRY && entry_id <= bk_reader_lac(s->reader))
		return (BK_EUNKNOWNSTATE);
	return (status);
}

static void
on_end(void *arg, enum bk_status status)
{
	struct source *s = arg;

	s->reading = false;
	if (status == BK_ENOLEDGER) {
		source_failed(s, status);
		return;
	}
	if (status == BK_OK && s->next <= s->last)
		status = BK_ENOENTRY; /* the ledger ends before this entry */
	if (status != BK_OK)
		complete_entry(s, s->next, classify(s, s->next, status), NULL);
	read_next_run(s);
}

static void
read_next_run(struct source *s)
{
	/* The hub requests only entries that it knows to be stored. Allow
	 * reading beyond the last add confirmed, which can lag in an open
	 * ledger. */
	static const struct bk_read_options options = {.unconfirmed = true};
	struct log_read *r, from = {.entry_id = s->next};
	int64_t first;

	if (s->reading || RB_EMPTY(&s->reads)) {
		drop_idle(s->log);
		return;
	}
	if ((r = RB_NFIND(read_tree, &s->reads, &from)) == NULL)
		r = RB_MIN(read_tree, &s->reads);
	first = s->last = r->entry_id;
	while ((r = RB_NEXT(read_tree, &s->reads, r)) != NULL &&
	    r->entry_id <= s->last + 1 && r->entry_id < first + RUN_MAX)
		s->last = r->entry_id;
	s->reading = true;
	s->next = first;
	bk_reader_read(s->reader, first, s->last, &options, on_entry, on_end,
	    s);
}

/* Translate a read's log position to an entry id, and add the read to the
 * pending reads of its ledger. */
static void
insert_read(struct log_read *r)
{
	struct source *s = r->source;

	r->entry_id =
	    s->copy ? copy_table_find(&s->table, r->pos) : r->pos.entry;
	if (r->entry_id < 0) {
		r->pos.entry = copy_table_gap_end(&s->table, r->pos);
		complete_read(r, BK_ENOENTRY, NULL);
		return;
	}
	/* Do not request an entry that an operator has declared lost. The
	 * bookie would notice that the entry is missing. It would then mark the
	 * ledger as possibly incomplete ("in limbo") again, although the
	 * operator has already accepted the loss. */
	if (r->entry_id <= bk_reader_lac(s->reader) &&
	    log_lost_through(s->reader, r->entry_id) >= 0) {
		complete_read(r, LOG_LOST, NULL);
		return;
	}
	r->sorted = true;
	RB_INSERT(read_tree, &s->reads, r);
}

/* Functions that open a ledger for reading. */

static void
source_ready(struct source *s)
{
	struct log_read *r;

	s->ready = true;
	while ((r = TAILQ_FIRST(&s->waiting)) != NULL) {
		TAILQ_REMOVE(&s->waiting, r, link.queue);
		insert_read(r);
	}
	read_next_run(s);
}

static bool
on_table(void *arg, const struct bk_read_entry *e)
{
	struct source *s = arg;

	s->table_status = copy_table_decode(e->payload, &s->table);
	return (true);
}

static void
on_table_end(void *arg, enum bk_status status)
{
	struct source *s = arg;

	if (status == BK_OK)
		status = s->table_status;
	if (status != BK_OK)
		source_failed(s, classify(s, 0, status));
	else
		source_ready(s);
}

static void
open_source(void *arg)
{
	struct source *s = arg;
	enum bk_status status =
	    bk_reader_open(s->log->client, s->ledger_id, NULL, &s->reader);

	if (bk_fiber_cancelled())
		return;
	if (status != BK_OK)
		source_failed(s, status);
	else if (s->copy)
		bk_reader_read(s->reader, 0, 0, NULL, on_table, on_table_end,
		    s);
	else
		source_ready(s);
}

static struct source *
source_new(struct log *l, const struct bk_shard_ledger *g)
{
	struct source *s = xcalloc(1, sizeof(*s));

	if (bk_fiber_start(log_env(l), &s->opener, open_source, s) != BK_OK) {
		free(s);
		return (NULL);
	}
	s->log = l;
	s->ledger_id = g->ledger_id;
	s->copy = g->copy;
	TAILQ_INIT(&s->waiting);
	RB_INIT(&s->reads);
	LIST_INSERT_HEAD(&l->sources, s, link);
	return (s);
}

static struct source *
source_of(struct log *l, const struct bk_shard_ledger *g)
{
	struct source *s;

	LIST_FOREACH(s, &l->sources, link)
		if (s->ledger_id == g->ledger_id)
			break;
	if (s == NULL)
		return (source_new(l, g));
	LIST_REMOVE(s, link);
	LIST_INSERT_HEAD(&l->sources, s, link);
	return (s);
}

struct bk_shard_position
log_next_pos(const struct log *l, struct bk_shard_position pos)
{
	const struct bk_shard *node = claim_at(l->claim);
	struct bk_shard_position next = {pos.ledger + 1, 0};
	size_t i = 0;

	if (pos.ledger != 0 && pos.entry != UINT32_MAX)
		return ((struct bk_shard_position){pos.ledger, pos.entry + 1});
	while (i < node->nledgers && node->ledgers[i].last < next.ledger)
		i++;
	if (i < node->nledgers && node->ledgers[i].first > next.ledger)
		next.ledger = node->ledgers[i].first;
	return (next);
}

/* Start a read on the ledger that currently holds the requested log position.
 * If the read is being retried because its previous ledger was deleted,
 * missing_ledger is the id of that ledger. Otherwise it is -1. */
static void
submit(struct log_read *r, int64_t missing_ledger)
{
	const struct bk_shard_ledger *g;
	struct source *s;

	g = bk_shard_find(claim_at(r->log->claim), r->pos.ledger);
	if (g == NULL || g->ledger_id == missing_ledger) {
		fail_rest_of_ledger(r, g == NULL ? BK_ENOENTRY : LOG_LOST);
		return;
	}
	r->ledger_id = g->ledger_id;
	if ((s = source_of(r->log, g)) == NULL) {
		complete_read(r, BK_ENOMEM, NULL);
		return;
	}
	r->source = s;
	r->sorted = false;
	if (!s->ready) {
		TAILQ_INSERT_TAIL(&s->waiting, r, link.queue);
		return;
	}
	insert_read(r);
	read_next_run(s);
}

struct log_read *
log_read(struct log *l, struct bk_shard_position pos, log_read_cb *cb,
    void *arg)
{
	struct log_read *r = xcalloc(1, sizeof(*r));
	struct cached_entry *k;

	r->log = l;
	r->number = ++l->nreads;
	r->pos = pos;
	r->cb = cb;
	r->arg = arg;
	if ((k = cache_find(l->cache, l->cache_key, pos)) != NULL)
		complete_read(r, BK_OK, k);
	else
		submit(r, -1);
	return (r);
}

struct log_read *
log_read_stored(struct log *l, struct bk_shard_position pos, log_read_cb *cb,
    void *arg)
{
	struct log_read *r = log_read(l, pos, cb, arg);

	r->as_stored = true;
	return (r);
}

/* A call of log_fetch(). */
struct fetch {
	struct log_read *read; /* NULL once the read is complete */
	const struct log_entry **entry;
	struct bk_event done;
};

static void
on_fetched(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct fetch *f = arg;

	f->read = NULL;
	*f->entry = entry;
	bk_event_complete(&f->done, status);
}

enum bk_status
log_fetch(struct log *l, struct bk_shard_position pos,
    const struct log_entry **entry)
{
	struct fetch f = {.entry = entry};
	enum bk_status status;

	f.read = log_read(l, pos, on_fetched, &f);
	status = bk_event_wait(log_env(l), &f.done, BK_FOREVER);
	log_read_cancel(f.read);
	return (status);
}

const struct log_entry *
log_cached(struct log *l, struct bk_shard_position pos)
{
	const struct cached_entry *k = cache_find(l->cache, l->cache_key, pos);

	return (k != NULL ? &k->entry : NULL);
}

void
log_demote(struct log *l, struct bk_shard_position pos)
{
	cache_demote(l->cache, l->cache_key, pos);
}

void
log_evict(struct log *l, struct bk_shard_position pos)
{
	cache_evict(l->cache, l->cache_key, pos);
}

void
log_read_cancel(struct log_read *r)
{
	if (r == NULL)
		return;
	if (r->source == NULL)
		TAILQ_REMOVE(&r->log->completed, r, link.queue);
	else if (r->sorted)
		RB_REMOVE(read_tree, &r->source->reads, r);
	else
		TAILQ_REMOVE(&r->source->waiting, r, link.queue);
	cached_unref(r->result);
	free(r);
}

void
log_reads_free(struct log *l)
{
	struct log_read *r;

	while ((r = TAILQ_FIRST(&l->completed)) != NULL) {
		TAILQ_REMOVE(&l->completed, r, link.queue);
		cached_unref(r->result);
		free(r);
	}
	while (!LIST_EMPTY(&l->sources))
		source_free(LIST_FIRST(&l->sources));
}
