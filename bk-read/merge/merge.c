/*
 * merge.c - merges the entries of several logs by time, in bounded memory.
 *
 * The logs are in a heap. A log's key is the time of its first queued entry or,
 * if its queue is empty, the earliest time to expect from it. Printing pauses
 * while the log with the lowest key has an empty queue. Equal times are printed
 * in the order of the logs.
 *
 * The queues divide QUEUES_BYTES among them. A read ends at the first entry that
 * does not fit, and only that entry's time is kept. An entry that is larger than
 * the whole queue is read again when it is the next to print. Only READS_MAX
 * logs read at once, or one for each thread of a search, and a log keeps no read
 * buffers in between.
 *
 * Starting reads again halves the speed. With few enough logs, a read of small
 * entries therefore pauses instead, and keeps the one response that it has.
 *
 * An entry that a search skips says nothing about the time of the log's next match,
 * which may be older. The other logs therefore wait for that match.
 *
 * With -f or -F, a log that waits for new entries leaves the heap. New entries
 * of the other logs are then delayed by DELAY_MS, because an entry becomes
 * readable only some time after it was added.
 */
#include "bk-read/merge/merge.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "client/ledger/reader/sieve.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define QUEUES_BYTES ((size_t)32 * 1024 * 1024)
#define QUEUE_MIN ((size_t)8 * 1024)
#define QUEUE_MAX ((size_t)1024 * 1024)
#define READS_MAX 8
/* With up to PAUSED_MAX logs, a read pauses at a queue of PAUSE_BYTES. */
#define PAUSED_MAX 128
#define PAUSE_BYTES ((size_t)32 * 1024)
#define DELAY_MS 1000
/* A log that has waited this long for new entries is taken to have none. */
#define IDLE_AFTER (50 * BK_MS)
#define NOT_IN_HEAP SIZE_MAX

/* The head of a queue's item. `len` bytes follow: the payload of an entry, or a
 * struct cursor if entry_id is -1. If entry_id is -1 and `len` is 0, the item
 * makes the next entry begin a group of --context. */
struct item {
	int64_t entry_id, ledger_id, lac, time_ms;
	/* The time by which the entry is sorted, even if time_ms is unknown. */
	int64_t key;
	uint32_t bookie; /* Index in the `bookies` of struct merge. */
	uint32_t len;
};

struct merged {
	struct merge *m;
	struct merge_log *in;
	struct bk_buf queue;
	int64_t entries; /* The number of entries in the queue. */
	size_t heap_index;
	int64_t expected; /* The log's key while its queue is empty. */
	int64_t previous; /* The key of the entry that was queued last. */
	/* The latest time that a search has skipped since then, or INT64_MIN. */
	int64_t skipped;
	/* The item that was queued last is a position or the start of a group. */
	bool ends_with_marker;
	/* The size of the item that did not fit into the queue, or 0. */
	size_t refused;
	bool idle, ended;
	bool counted; /* The current read counts towards READS_MAX. */
	bool may_pause, paused;
	bool untimed; /* The last entry had no time. */
	struct bk_timer *idle_timer;
	/* The bookie id of the last entry in the current read, and its index. */
	const char *bookie;
	uint32_t bookie_index;
	bool awaits_read; /* The log is in the `waiters` of struct merge. */
	TAILQ_ENTRY(merged) link;
};

struct node {
	int64_t key;
	size_t order;
	struct merged *log;
};

struct merge {
	struct run *run;
	struct printer *printer;
	struct node *heap;
	size_t nheap, capacity;
	size_t nlogs, nidle, nreads;
	size_t queue_bytes;           /* The limit of each queue. */
	TAILQ_HEAD(, merged) waiters; /* The logs that wait to start a read. */
	/* Entries up to the time `released` are not delayed. When `timer` fires,
	 * that time advances to `delayed`. */
	int64_t released, delayed;
	struct bk_timer *timer;
	/* Copies of the bookie ids, which must outlive the ledgers' readers. */
	char **bookies;
	size_t nbookies;
	bool warned_untimed;
};

/* The functions below maintain the heap. */

static bool
precedes(const struct node *a, const struct node *b)
{
	if (a->key != b->key)
		return (a->key < b->key);
	if (a->order != b->order)
		return (a->order < b->order);
	return (a->log->in->source->part < b->log->in->source->part);
}

static void
put_node(struct merge *m, size_t i, struct node node)
{
	m->heap[i] = node;
	node.log->heap_index = i;
}

/* Stores `node` in the heap, in which the element `i` is vacant. */
static void
sift(struct merge *m, size_t i, struct node node)
{
	size_t child;

	assert(i < m->nheap && m->nheap <= m->capacity);
	for (; i > 0 && precedes(&node, &m->heap[(i - 1) / 2]); i = (i - 1) / 2)
		put_node(m, i, m->heap[(i - 1) / 2]);
	for (; (child = 2 * i + 1) < m->nheap; i = child) {
		if (child + 1 < m->nheap &&
		    precedes(&m->heap[child + 1], &m->heap[child]))
			child++;
		if (!precedes(&m->heap[child], &node))
			break;
		put_node(m, i, m->heap[child]);
	}
	put_node(m, i, node);
}

static bool
is_empty(const struct merged *l)
{
	return (l->queue.start == l->queue.end);
}

static struct item
first_item(const struct merged *l)
{
	struct item item;

	memcpy(&item, l->queue.data + l->queue.start, sizeof(item));
	return (item);
}

/* Inserts the log into the heap, moves it or removes it, to match its state. */
static void
update(struct merged *l)
{
	struct merge *m = l->m;
	size_t i = l->heap_index;

	if (!is_empty(l) || !(l->idle || l->ended)) {
		int64_t key = is_empty(l) ? l->expected : first_item(l).key;

		if (i == NOT_IN_HEAP || key != m->heap[i].key)
			sift(m, i == NOT_IN_HEAP ? m->nheap++ : i,
			    (struct node){key, l->in->source->index, l});
		return;
	}
	bk_buf_fini(&l->queue);
	l->heap_index = NOT_IN_HEAP;
	if (i != NOT_IN_HEAP && i < --m->nheap)
		sift(m, i, m->heap[m->nheap]);
}

/* Moves the queue to the start of its buffer, so that the buffer need not
 * grow. */
static void
compact(struct bk_buf *queue)
{
	if (queue->start == 0)
		return;
	queue->end -= queue->start;
	memmove(queue->data, queue->data + queue->start, queue->end);
	queue->start = 0;
}

/* Lets the next log start a read, in place of this one. */
static void
release_read(struct merged *l)
{
	struct merged *next = TAILQ_FIRST(&l->m->waiters);

	if (!l->counted)
		return;
	l->counted = false;
	assert(l->m->nreads > 0);
	l->m->nreads--;
	if (next != NULL) {
		TAILQ_REMOVE(&l->m->waiters, next, link);
		next->awaits_read = false;
		bk_event_signal(&next->in->source->wake);
	}
}

/* The functions below print entries. */

/* Returns whether the entry with this key must wait, because an idle or a new
 * log may still supply an older one. An entry that is dated far in the future
 * does not wait. */
static bool
is_delayed(struct merge *m, int64_t key)
{
	int64_t now;

	if (key <= m->released || (m->nidle == 0 && !m->run->o->discovers))
		return (false);
	now = bk_wall_ms();
	m->released = MAX(MIN(m->released, now), now - DELAY_MS);
	if (key <= m->released || key > now + DELAY_MS)
		return (false);
	if (key != m->delayed) {
		m->delayed = key;
		bk_timer_set(m->timer, (key + DELAY_MS - now) * BK_MS);
	}
	return (true);
}

static void
on_delay_over(void *arg)
{
	struct merge *m = arg;

	m->released = m->delayed;
	m->delayed = INT64_MIN;
	merge_print(m);
}

/* Returns whether the queue has capacity for an item. The log that is the next
 * to print may exceed its limit by one item. No log queues more than --count can print. */
static bool
fits(const struct merged *l, size_t size)
{
	const struct run *run = l->m->run;
	bool has_enough =
	    run->left > 0 && run->o->context == 0 && l->entries >= run->left;
	bool has_space = bk_buf_len(&l->queue) + size <= l->m->queue_bytes;
	bool is_awaited = is_empty(l) && l->heap_index == 0;

	return ((has_space && !has_enough) || is_awaited);
}

/* Returns whether to read the refused entry again. Waiting until the queue is
 * nearly empty makes the reads long. */
static bool
may_refill(const struct merged *l)
{
	return (l->queue.end - l->queue.start <= l->m->queue_bytes / 8 &&
	    fits(l, l->refused));
}

/* Prints the log's first entry, and records the positions queued after it. */
static void
print_first(struct merged *l)
{
	struct item item = first_item(l);
	struct bk_read_entry e = {.entry_id = item.entry_id,
	    .payload = {l->queue.data + l->queue.start + sizeof(item),
		item.len},
	    .time_ms = item.time_ms,
	    .bookie = l->m->bookies[item.bookie]};
	struct cursor cursor;

	assert(item.entry_id != -1 && l->heap_index == 0);
	(void)print_entry(&l->in->print, &e, item.ledger_id, item.lac);
	bk_buf_consume(&l->queue, sizeof(item) + item.len);
	l->entries--;
	while (!is_empty(l) && first_item(l).entry_id == -1) {
		if ((item = first_item(l)).len == 0) {
			l->in->print.begins_group = true;
		} else {
			memcpy(&cursor, bk_buf_head(&l->queue) + sizeof(item),
			    sizeof(cursor));
			print_advance(&l->in->print, cursor, false);
		}
		bk_buf_consume(&l->queue, sizeof(item) + item.len);
	}
	if (is_empty(l) && l->queue.cap > 2 * l->m->queue_bytes)
		bk_buf_fini(&l->queue);
}

void
merge_print(struct merge *m)
{
	while (m->nheap > 0 && !m->run->stop) {
		struct merged *l = m->heap[0].log;
		bool waits = is_empty(l);

		if (!waits) {
			if (print_is_full(m->printer) ||
			    is_delayed(m, m->heap[0].key))
				return;
			print_first(l);
			update(l);
		}
		if (l->paused &&
		    l->queue.end - l->queue.start <= PAUSE_BYTES / 4) {
			l->paused = false;
			compact(&l->queue);
			source_resume(l->in->source);
		}
		if (l->ended ? is_empty(l) : l->refused > 0 && may_refill(l))
			bk_event_signal(&l->in->source->wake);
		if (waits)
			return;
	}
}

/* The functions below queue entries. */

static void
enqueue(struct merged *l, const struct item *item, const void *data)
{
	uint8_t *to = xbuf_reserve(&l->queue, sizeof(*item) + item->len);

	memcpy(to, item, sizeof(*item));
	if (item->len > 0)
		memcpy(to + sizeof(*item), data, item->len);
	l->queue.end += sizeof(*item) + item->len;
	l->ends_with_marker = item->entry_id == -1;
}

static uint32_t
bookie_index(struct merged *l, const char *id)
{
	struct merge *m = l->m;
	uint32_t i = 0;

	if (id == l->bookie)
		return (l->bookie_index);
	while (i < m->nbookies && strcmp(m->bookies[i], id) != 0)
		i++;
	if (i == m->nbookies) {
		XARRAY_GROW(m->bookies, m->nbookies);
		m->bookies[i] = xstrdup(id);
		m->nbookies++;
	}
	l->bookie = id;
	return (l->bookie_index = i);
}

/* Returns the key of an entry without a time: that of the preceding entry, or
 * the creation time of its ledger if that is later. */
static int64_t
estimate_time(struct merged *l)
{
	const struct bk_ledger_meta *meta =
	    bk_reader_meta(l->in->source->reader);

	if (!l->m->warned_untimed && l->m->run->n > 1) {
		l->m->warned_untimed = true;
		bk_log(BK_LOG_WARNING,
		    "%s: some entries have no timestamp, so --merge sorts them "
		    "by the creation time of their ledger",
		    l->in->source->name);
	}
	return (MAX(l->previous, meta->has_ctime ? meta->ctime_ms : INT64_MIN));
}

enum offer
merge_enqueue(struct merge_log *in, const struct bk_read_entry *e)
{
	struct merged *l = in->merged;
	struct item item = {e->entry_id, in->source->ledger_id,
	    bk_reader_lac(in->source->reader), e->time_ms,
	    e->time_ms != BK_TIME_UNKNOWN ? e->time_ms : estimate_time(l),
	    bookie_index(l, e->bookie), (uint32_t)e->payload.len};
	bool first = is_empty(l);

	l->expected = item.key;
	if (first)
		update(l);
	if (fits(l, sizeof(item) + item.len)) {
		enqueue(l, &item, e->payload.data);
		l->entries++;
		l->previous = item.key;
		l->skipped = INT64_MIN;
	} else {
		l->refused = sizeof(item) + item.len;
	}
	if (first)
		merge_print(l->m);
	l->untimed = e->time_ms == BK_TIME_UNKNOWN;
	if (l->untimed || item.len > BK_BATCH_PAYLOAD_MAX)
		l->may_pause = false;
	if (l->refused > 0)
		return (OFFER_REFUSED);
	if (!l->may_pause || l->queue.end - l->queue.start < PAUSE_BYTES)
		return (OFFER_QUEUED);
	l->paused = true;
	release_read(l);
	return (OFFER_PAUSE);
}

void
merge_advance(struct merge_log *in, struct cursor cursor, bool save)
{
	struct item item = {.entry_id = -1, .len = sizeof(cursor)};

	if (in->merged == NULL || is_empty(in->merged))
		print_advance(&in->print, cursor, save);
	else if (in->merged->ends_with_marker)
		memcpy(in->merged->queue.data + in->merged->queue.end -
			sizeof(cursor),
		    &cursor, sizeof(cursor));
	else
		enqueue(in->merged, &item, &cursor);
}

void
merge_begin_group(struct merge_log *in)
{
	assert(in->source->run->o->cursor == NULL);
	if (in->merged == NULL || is_empty(in->merged))
		in->print.begins_group = true;
	else if (!in->merged->ends_with_marker)
		enqueue(in->merged, &(struct item){.entry_id = -1}, NULL);
}

void
merge_skip(struct merge_log *in, int64_t time_ms)
{
	struct merged *l = in->merged;

	if (l != NULL && time_ms != BK_TIME_UNKNOWN)
		l->skipped = MAX(l->skipped, time_ms);
}

void
merge_drain(struct merge_log *in)
{
	print_drain(&in->print);
}

/* The functions below decide when a log reads. */

/* A read that may pause makes one request at a time, because a response that
 * arrived during the pause could be of any size. That would be slow for entries
 * without a time, which need a request each. */
void
merge_limit_read(struct merge_log *in, struct bk_read_options *options)
{
	struct merged *l = in->merged;

	if (l == NULL)
		return;
	l->may_pause = l->m->nlogs <= PAUSED_MAX && !l->untimed;
	options->window_entries = l->may_pause ? 1 : 0;
	options->window_bytes = l->m->queue_bytes / (l->may_pause ? 1 : 4);
	/* A search rarely pauses, so a few logs may read ahead as usual. */
	if (options->sieve != NULL && l->m->nlogs <= READS_MAX) {
		options->window_entries = 0;
		options->window_bytes = run_read_ahead(l->m->run);
	}
}

static size_t
max_reads(const struct run *run)
{
	return (MAX(READS_MAX, bk_sieve_threads(run->sieve)));
}

void
merge_read_begin(struct merge_log *in)
{
	struct merged *l = in->merged;
	struct merge *m;

	if (l == NULL)
		return;
	m = l->m;
	while (l->refused > 0 && !may_refill(l) && !in->source->run->stop)
		source_suspend(in->source, BK_FOREVER);
	l->refused = 0;
	l->bookie = NULL;
	while (m->nreads >= max_reads(m->run) && !in->source->run->stop) {
		if (!l->awaits_read)
			TAILQ_INSERT_TAIL(&m->waiters, l, link);
		l->awaits_read = true;
		source_suspend(in->source, BK_FOREVER);
	}
	if (l->awaits_read)
		TAILQ_REMOVE(&m->waiters, l, link);
	l->awaits_read = false;
	m->nreads++;
	l->counted = true;
	compact(&l->queue);
}

void
merge_read_end(struct merge_log *in)
{
	if (in->merged == NULL)
		return;
	bk_reader_cancel(in->source->reader);
	in->merged->paused = false;
	release_read(in->merged);
}

static void
on_idle(void *arg)
{
	struct merged *l = arg;

	l->idle = true;
	l->m->nidle++;
	update(l);
	merge_print(l->m);
}

void
merge_wait_begin(struct merge_log *in)
{
	struct merged *l = in->merged;

	if (l == NULL || !in->source->run->o->follow)
		return;
	bk_timer_set(l->idle_timer, IDLE_AFTER);
	/* A busy log without matches never becomes idle, but must not hold back the others.
	 * It has now been searched to its end, so an older match would be a late one. */
	if (l->skipped > l->expected) {
		l->expected = MIN(l->skipped, bk_wall_ms());
		update(l);
		merge_print(l->m);
	}
}

void
merge_wait_end(struct merge_log *in)
{
	struct merged *l = in->merged;

	if (l == NULL)
		return;
	bk_timer_stop(l->idle_timer);
	if (!l->idle)
		return;
	l->idle = false;
	assert(l->m->nidle > 0);
	l->m->nidle--;
	l->expected = bk_wall_ms() - DELAY_MS;
	update(l);
}

/* The functions below add and remove logs. */

static void
count_logs(struct merge *m, size_t n)
{
	m->nlogs = n;
	m->queue_bytes = MAX(QUEUES_BYTES / MAX(n, 1), QUEUE_MIN);
	m->queue_bytes = MIN(m->queue_bytes, QUEUE_MAX);
}

void
merge_join(struct merge *m, struct merge_log *in)
{
	struct merged *l = xcalloc(1, sizeof(*l));

	XARRAY_RESERVE(m->heap, m->capacity, m->nlogs + 1);
	l->idle_timer = xnonnull(bk_timer_new(m->run->s->loop, on_idle, l));
	l->m = m;
	l->in = in;
	bk_buf_init(&l->queue);
	l->heap_index = NOT_IN_HEAP;
	l->expected = l->previous = l->skipped = INT64_MIN;
	in->merged = l;
	count_logs(m, m->nlogs + 1);
	update(l);
}

void
merge_leave(struct merge_log *in)
{
	struct merged *l = in->merged;

	if (l == NULL)
		return;
	l->ended = true;
	update(l);
	merge_print(l->m);
	while (!is_empty(l) && !in->source->run->stop)
		source_suspend(in->source, BK_FOREVER);
	bk_buf_fini(&l->queue);
	update(l);
	assert(l->heap_index == NOT_IN_HEAP && !l->awaits_read);
	count_logs(l->m, l->m->nlogs - 1);
	bk_timer_free(l->idle_timer);
	free(l);
	in->merged = NULL;
}

struct merge *
merge_new(struct printer *printer)
{
	struct run *run = printer->run;
	struct merge *m = xcalloc(1, sizeof(*m));

	m->timer = xnonnull(bk_timer_new(run->s->loop, on_delay_over, m));
	m->run = run;
	m->printer = printer;
	m->released = m->delayed = INT64_MIN;
	TAILQ_INIT(&m->waiters);
	return (m);
}

void
merge_free(struct merge *m)
{
	if (m == NULL)
		return;
	for (size_t i = 0; i < m->nbookies; i++)
		free(m->bookies[i]);
	free(m->bookies);
	free(m->heap);
	bk_timer_free(m->timer);
	free(m);
}
