/*
 * catchup.c - delivers messages from the log to subscribers that are behind.
 *
 * The hub looks up such a subscriber's position in the index and reads only the
 * entries that hold messages of its topic. At the end of the topic, the
 * subscriber returns to getting messages as they are stored.
 *
 * At most READING_MAX attachments read at a time, and the others wait in a
 * queue. A reader goes to the back of the queue after each batch of entries.
 *
 * An attachment that is blocked or queued keeps its struct catchup, so that it
 * resumes without searching the index or the entry again. A hub keeps at most
 * KEPT_MAX such structs, so memory use does not depend on the number of
 * subscribers that are behind.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/xalloc.h"
#include "hub-relay/subscriptions/backlog.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define READING_MAX 64
/* After one attachment has read messages from the log, share_messages() checks
 * at most this many attachments of the topic to see whether they need the same
 * messages. */
#define SHARE_MAX 64
#define KEPT_MAX 4096
/*
 * An attachment that pauses while catching up from the log normally keeps its
 * read state (struct catchup). A state is large if it has space for more than
 * KEPT_HITS_MAX index results. To limit memory use, a large state is freed if
 * more than KEPT_FEW attachments are reading, or once it is unused while the
 * hub has more than KEPT_FEW states.
 */
#define KEPT_HITS_MAX 128
#define KEPT_FEW 16
/*
 * The maximum number of log entries to read ahead into the cache: AHEAD_MAX for
 * one attachment, and AHEAD_TOTAL for all attachments that make progress. The
 * total is lowered if the entries would fill more than half of the cache.
 */
#define AHEAD_MAX 48
#define AHEAD_TOTAL 128
/*
 * Maximum number of cached log entries whose messages are sent to an attachment
 * in one loop iteration. Sending several at once makes the writes larger, so
 * the subscriber is woken less often.
 */
#define BURST_MAX 4

struct catchup {
	struct index_walk *walk;
	struct log_read *read;
	struct index_hit *hits;
	size_t n, i, size;
	/*
	 * The log entries of hits[0] to hits[ahead - 1] have already been
	 * requested. Read-ahead continues at hits[ahead].
	 */
	size_t ahead;
	/* Number of log entries whose messages were sent during this catch-up.
	 * Read-ahead grows with this number. */
	size_t entries;
	/* The last of those entries had at least LOG_BULK_ENTRY_SIZE bytes. The
	 * limits on reading ahead and on a burst are then halved. */
	bool is_bulk;
	/*
	 * The next batch of index hits (log entries with messages of the topic)
	 * is requested before the current batch is used up. `early` is true
	 * while such a request is pending, and `early_status` is its result.
	 */
	bool early;
	enum bk_status early_status;
	/*
	 * The attachment has read every log entry in `hits`, and waits for the
	 * index lookup that returns the next entries.
	 */
	bool awaits_hits;
	/* Where to continue decoding the log entry at hits[i] after the
	 * attachment was blocked. `len` and `is_packed` describe the entry as
	 * it was then. If it has since been shortened by compaction or
	 * unpacked, `offset` is invalid. */
	struct {
		size_t len, offset;
		uint32_t left;
		bool is_packed;
	} resume;
	/* Id of the last message whose log entry turned out to be lost or
	 * deleted. */
	uint64_t missing;
	int64_t second; /* when count_readers() last counted this attachment */
};

static index_walk_cb on_hits, on_early_hits;
static log_read_cb on_entry;
static void read_next(struct attachment *a);

static void
arm_timer(struct deliver *d)
{
	if (d->timer_armed || d->queue_first == 0 || d->reading >= READING_MAX)
		return;
	d->timer_armed = true;
	d->hub->runtime->env->ops->timer_set(d->catchup_timer, 0);
}

void
catchup_enqueue(struct attachment *a)
{
	struct deliver *d = a->deliver;

	assert(a->client != NULL && a->state != ATTACHMENT_QUEUED);
	attachment_set_state(a, ATTACHMENT_QUEUED);
	a->queue_next = 0;
	if (d->queue_first == 0)
		d->queue_first = a->number;
	else
		attachment_at(d, d->queue_last)->queue_next = a->number;
	d->queue_last = a->number;
	arm_timer(d);
}

void
catchup_stop(struct attachment *a)
{
	struct catchup *c = a->catchup;

	if (c == NULL)
		return;
	assert(a->deliver->hub->catchups > 0);
	assert(a->deliver->reading > 0 || a->state != ATTACHMENT_READING);
	log_read_cancel(c->read);
	index_walk_free(c->walk);
	free(c->hits);
	free(c);
	a->catchup = NULL;
	a->deliver->hub->catchups--;
	a->deliver->reading -= a->state == ATTACHMENT_READING;
	arm_timer(a->deliver);
}

/* Count an attachment as one that is making progress, and return how many of
 * the hub's attachments have done so in the last second or two. The attachments
 * of a slow consumer are blocked nearly all the time, and so do not count. */
static size_t
count_readers(const struct attachment *a)
{
	struct hub *hub = a->deliver->hub;
	int64_t second = bk_now(hub->runtime->env) / BK_SECOND + 1;

	if (hub->readers.second != second) {
		hub->readers.before =
		    hub->readers.second == second - 1 ? hub->readers.now : 0;
		hub->readers.now = 0;
		hub->readers.second = second;
	}
	hub->readers.now += a->catchup->second != second;
	a->catchup->second = second;
	return (MAX(hub->readers.now, hub->readers.before));
}

void
catchup_trim(struct deliver *d)
{
	int64_t second = bk_now(d->hub->runtime->env) / BK_SECOND;

	for (uint32_t i = 1;
	     d->nbehind > 0 && d->hub->catchups > KEPT_FEW && i <= d->used;
	     i++) {
		struct attachment *a = attachment_at(d, i);

		if (a->state == ATTACHMENT_BLOCKED && a->catchup != NULL &&
		    a->catchup->second < second &&
		    (a->catchup->size > KEPT_HITS_MAX ||
			d->hub->catchups > KEPT_MAX * 3 / 4))
			catchup_stop(a);
	}
}

/* Pause an attachment's reading from the log. Keep its read position (struct
 * catchup), unless the hub already holds too many such structs. No read of a
 * log entry may be pending. The caller must change the attachment's state
 * afterwards. */
static void
suspend(struct attachment *a)
{
	struct deliver *d = a->deliver;

	assert(a->state == ATTACHMENT_READING && d->reading > 0);
	assert(a->catchup->read == NULL);
	if (d->hub->catchups > KEPT_MAX ||
	    (a->catchup->size > KEPT_HITS_MAX && count_readers(a) > KEPT_FEW)) {
		catchup_stop(a);
		return;
	}
	d->reading--;
	arm_timer(d);
}

static void
retry_later(struct attachment *a)
{
	a->behind = true;
	attachment_set_state(a, ATTACHMENT_RETRY);
	a->deliver->retries++;
}

static void
failed(struct attachment *a, enum bk_status status)
{
	attachment_report_unreadable(a, a->next, status);
	catchup_stop(a);
	retry_later(a);
}

/* Advance the attachment past the messages that are finished, or that the message
 * bound has discarded. */
static void
skip_finished(struct attachment *a)
{
	uint64_t first = attachment_next_unfinished(a, a->next);

	if (first <= a->next)
		return;
	if (attachment_jobs(a) != NULL)
		backlog_trim(a->deliver->topics, attachment_jobs(a));
	window_jump(a, first);
	attachment_skipped(a);
}

/* Start looking up the attachment's messages in the index, from id a->next. */
static void
start_walk(struct attachment *a)
{
	struct deliver *d = a->deliver;

	skip_finished(a);
	index_walk_free(a->catchup->walk);
	a->catchup->walk = index_walk_new(d->index, a->topic, a->next);
	a->behind = false;
	index_walk_next(a->catchup->walk, on_hits, a);
}

static void
start_catchup(struct attachment *a)
{
	struct deliver *d = a->deliver;
	bool kept = a->catchup != NULL;

	assert(a->state == ATTACHMENT_QUEUED);
	if (a->next > topics_at(d->topics, a->topic)->last) {
		catchup_stop(a);
		attachment_caught_up(a);
		return;
	}
	if (!window_open(a)) {
		attachment_block(a);
		return;
	}
	if (!kept)
		a->catchup = xcalloc(1, sizeof(*a->catchup));
	attachment_set_state(a, ATTACHMENT_READING);
	d->reading++;
	d->hub->catchups += !kept;
	if (kept)
		skip_finished(a);
	else
		start_walk(a);
	if (kept)
		read_next(a);
}

static void
start_queued(void *arg)
{
	struct deliver *d = arg;
	struct attachment *a;

	d->timer_armed = false;
	while (d->queue_first != 0 && d->reading < READING_MAX) {
		a = attachment_at(d, d->queue_first);
		d->queue_first = a->queue_next;
		if (a->state == ATTACHMENT_DETACHED)
			attachment_table_release(a);
		else
			start_catchup(a);
	}
}

void
catchup_init(struct deliver *d)
{
	struct bk_env *env = d->hub->runtime->env;

	d->catchup_timer = xnonnull(env->ops->timer_new(env, start_queued, d));
}

void
catchup_retry(struct deliver *d)
{
	struct attachment *a;
	uint32_t i;

	for (i = 1; i <= d->used && d->retries > 0; i++) {
		a = attachment_at(d, i);
		if (a->state != ATTACHMENT_RETRY)
			continue;
		d->retries--;
		catchup_enqueue(a);
	}
}

/* Send `n` messages of one topic, which were just read from the log, to the
 * lagging attachments whose next message is among them. Those attachments then
 * need not read the messages themselves. */
static void
share_messages(const struct deliver *d, const struct record *m, size_t n)
{
	struct attachment *a;
	uint32_t i;

	if (d->nbehind < 2 || !topics_has(d->topics, m->topic))
		return;
	i = topics_at(d->topics, m->topic)->attached;
	for (unsigned k = 0; i != 0 && k < SHARE_MAX; k++, i = a->topic_next) {
		a = attachment_at(d, i);
		if (a->next >= m->id && a->next <= record_last_id(&m[n - 1]) &&
		    attachment_is_behind(a))
			(void)attachment_send(a, m, n);
	}
}

/* Send an attachment its messages from one entry. Return false if it becomes
 * blocked. Stop at a malformed record. */
static bool
send_entry(struct attachment *a, struct entry_reader *reader,
    struct bk_bytes payload)
{
	struct deliver *d = a->deliver;
	struct catchup *c = a->catchup;
	struct record m[DELIVER_MAX];
	struct stored_run run;
	size_t n;
	bool sent, wants_more;

	d->now_ms = d->events.clock(d->arg);
	if (c->resume.len == payload.len &&
	    c->resume.is_packed == reader->is_packed) {
		reader->at.p = payload.data + c->resume.offset;
		reader->left = c->resume.left;
	}
	/*
	 * Decode the entry up to the last message of this attachment's topic.
	 * If other attachments are also behind, decode the rest of the entry
	 * too, so that share_messages() can send them their messages.
	 */
	while ((wants_more = a->next <= c->hits[c->i].last) || d->nbehind > 1) {
		c->resume.len = payload.len;
		c->resume.is_packed = reader->is_packed;
		c->resume.offset = (size_t)(reader->at.p - payload.data);
		c->resume.left = reader->left;
		if (wants_more && !window_open(a))
			return (false);
		n = entry_next_messages(reader, m,
		    wants_more ? window_capacity(a, DELIVER_MAX) : DELIVER_MAX);
		if (n == 0)
			break;
		(void)entry_take_run(reader, &m[n - 1], &run);
		sent = m->topic != a->topic || attachment_send(a, m, n);
		share_messages(d, m, n);
		record_drop_run(&m[n - 1]);
		if (!sent)
			return (false);
	}
	return (true);
}

/* Read a log entry in the form from which the attachment is served fastest. */
static struct log_read *
read_entry(const struct attachment *a, struct bk_shard_position pos,
    log_read_cb *cb, void *arg)
{
	struct log *log = a->deliver->log;

	return (attachment_accepts_runs(a) ?
		log_read_stored(log, pos, cb, arg) :
		log_read(log, pos, cb, arg));
}

static void
on_read_ahead(void *arg, enum bk_status status, const struct log_entry *entry)
{
	(void)arg;
	(void)status;
	(void)entry;
}

/* Start reading the log entries that an attachment will need next, so that they
 * are cached in time. The more entries the attachment has already been sent,
 * the more are read ahead. */
static void
read_ahead(struct attachment *a)
{
	const struct deliver *d = a->deliver;
	struct catchup *c = a->catchup;
	size_t fitting = cache_capacity(d->hub->cache) / 2 / LOG_ENTRY_SIZE;
	size_t distance = MIN(AHEAD_MAX, c->entries);

	if (distance > 0) {
		size_t share = MIN(AHEAD_TOTAL, fitting) / count_readers(a);

		distance = MIN(distance, share);
		if (c->is_bulk)
			distance -= distance / 2;
	}
	if (c->ahead <= c->i)
		c->ahead = c->i + 1;
	if (c->n - c->i < distance && !c->early && c->early_status == BK_OK &&
	    d->queue_first == 0) {
		c->early = true;
		index_walk_next(c->walk, on_early_hits, a);
	}
	/* Request entries in batches: do nothing while more than `distance` / 2
	 * upcoming entries are already requested. */
	if (c->ahead > c->i + 1 + distance / 2)
		return;
	for (; c->ahead < c->n && c->ahead <= c->i + distance; c->ahead++)
		(void)read_entry(a, c->hits[c->ahead].pos, on_read_ahead, NULL);
}

static void
next_hit(struct catchup *c)
{
	c->i++;
	c->resume.len = 0;
}

static void
read_next(struct attachment *a)
{
	struct catchup *c = a->catchup;

	while (c->i < c->n && c->hits[c->i].last < a->next)
		next_hit(c);
	if (c->i < c->n) {
		c->read = read_entry(a, c->hits[c->i].pos, on_entry, a);
		read_ahead(a);
	} else if (c->early) {
		c->awaits_hits = true;
	} else if (c->early_status != BK_OK && c->early_status != BK_ENOENTRY) {
		failed(a, c->early_status);
	} else if (c->n > 0 && a->deliver->queue_first != 0 &&
	    c->missing < a->next) {
		c->n = c->i = c->ahead = 0;
		suspend(a);
		a->behind = true;
		catchup_enqueue(a);
	} else {
		c->early_status = BK_OK;
		index_walk_next(c->walk, on_hits, a);
	}
}

/*
 * End an attachment's catch-up, because the index lists no more messages of its
 * topic. If the topic's last id shows that more messages were stored, they are
 * lost. Report the loss now, or it would go unnoticed until the next message is
 * sent. Messages that are still being written are not indexed yet, and do not
 * count as lost.
 */
static void
finish(struct attachment *a)
{
	const struct deliver *d = a->deliver;
	const struct topic *t = topics_at(d->topics, a->topic);
	bool storing = t->written && log_stored(d->log) < log_tickets(d->log);

	notice_gap(a, storing ? a->catchup->missing : t->last);
	catchup_stop(a);
	attachment_caught_up(a);
}

/*
 * Handle the result of reading the log entry at hits[i]. Return true if the
 * attachment has moved on to the next entry, or false if it has stopped
 * reading.
 */
static bool
use_entry(struct attachment *a, enum bk_status status,
    const struct log_entry *entry)
{
	struct catchup *c = a->catchup;
	struct entry_reader reader;

	if (status == BK_OK)
		status = entry_open_stored(&reader, entry->payload);
	if (c->hits[c->i].last < a->next) {
		/* The attachment already got this entry's messages when another
		 * attachment read them; see share_messages(). */
	} else if (status == BK_ENOENTRY || status == LOG_LOST) {
		c->missing = c->hits[c->i].last;
	} else if (status != BK_OK) {
		failed(a, status);
		return (false);
	} else if (!send_entry(a, &reader, entry->payload)) {
		suspend(a);
		attachment_block(a);
		return (false);
	} else if (reader.left > 0 && c->hits[c->i].last >= a->next) {
		failed(a, BK_EBADMETA);
		return (false);
	} else {
		c->entries++;
		c->is_bulk = entry->payload.len >= LOG_BULK_ENTRY_SIZE;
		/* If this attachment is reading a long backlog and no other
		 * attachment lags, make this entry the first that the cache
		 * evicts. The backlog then does not displace other entries, and
		 * the next read reuses memory that is still in the CPU
		 * cache. */
		if (c->entries > AHEAD_MAX && a->deliver->nbehind == 1)
			log_demote(a->deliver->log, c->hits[c->i].pos);
	}
	next_hit(c);
	return (true);
}

static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct attachment *a = arg;
	struct catchup *c = a->catchup;

	assert(a->state == ATTACHMENT_READING && c->i < c->n);
	c->read = NULL;
	for (int n = 1; use_entry(a, status, entry); n++) {
		status = BK_OK;
		if (n >= (c->is_bulk ? BURST_MAX / 2 : BURST_MAX) ||
		    c->i == c->n ||
		    (entry = log_cached(a->deliver->log, c->hits[c->i].pos)) ==
			NULL) {
			read_next(a);
			return;
		}
	}
}

/* Append `n` results of an index lookup to c->hits, and drop the elements that are
 * already processed. */
static void
add_hits(struct catchup *c, const struct index_hit *hits, size_t n)
{
	size_t left = c->n - c->i;

	XARRAY_RESERVE(c->hits, c->size, left + n);
	memmove(c->hits, c->hits + c->i, left * sizeof(*hits));
	memcpy(c->hits + left, hits, n * sizeof(*hits));
	c->ahead = c->ahead > c->i ? c->ahead - c->i : 0;
	c->n = left + n;
	c->i = 0;
}

/* Receive the result of the index lookup that read_ahead() started: the next
 * log entries that hold the topic's messages. Flow control may have blocked the
 * attachment in the meantime. */
static void
on_early_hits(void *arg, enum bk_status status, const struct index_hit *hits,
    size_t n)
{
	struct attachment *a = arg;
	struct catchup *c = a->catchup;

	if (status == BK_OK)
		add_hits(c, hits, n);
	c->early = false;
	c->early_status = status;
	if (c->awaits_hits) {
		c->awaits_hits = false;
		read_next(a);
	}
}

static void
on_hits(void *arg, enum bk_status status, const struct index_hit *hits,
    size_t n)
{
	struct attachment *a = arg;
	struct catchup *c = a->catchup;

	if (status == BK_ENOENTRY && !a->behind) {
		finish(a);
	} else if (status == BK_ENOENTRY) {
		start_walk(a);
	} else if (status != BK_OK) {
		failed(a, status);
	} else {
		add_hits(c, hits, n);
		read_next(a);
	}
}
