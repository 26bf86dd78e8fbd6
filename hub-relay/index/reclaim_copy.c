/*
 * reclaim_copy.c - copies the log entries that are still needed into a new
 * ledger. The ledger starts with the table of original positions (see
 * copy_table.h). The entries follow, stripped of the records that are no longer
 * needed.
 */
#include "hub-relay/index/reclaim_impl.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/ledger.h"

#include <assert.h>
#include <errno.h>

#define READ_AHEAD 16 /* entries read ahead of the writer */

/* An entry that is being read or is waiting to be written. */
struct copy_slot {
	struct copier *copier;
	/* The pending read, or NULL once the entry has been read into `out`. */
	struct log_read *read;
	struct bk_buf out;
};

struct copier {
	struct reclaim *reclaim;
	struct bk_writer *writer;
	/* The entry at positions[i] is buffered in ring[i % READ_AHEAD]. */
	struct copy_slot ring[READ_AHEAD];
	/* A read has ended, or the writer has capacity or has failed. */
	struct bk_event progress;
	enum bk_status status; /* the first failure of a read or the writer */
};

/* Functions that remove unneeded records from an entry. */

/* Return true if the index must keep the hit that `row` has just decoded. A row's
 * last hit stays as long as a walk may need the row's link. */
static bool
stays_listed(const struct reclaim *r, const struct segment_row *row)
{
	return (row->left == 0 ? follows_live(r, row->topic, &row->hit) :
				 is_live(r, row->topic, &row->hit));
}

/* `row` lists the log entries that hold one topic's messages in an index
 * segment. Set *kept to the number of those entries that stay listed. Return
 * true if there are any. */
static bool
count_listed(const struct reclaim *r, struct segment_row row, uint32_t *kept)
{
	*kept = 0;
	while (segment_next(&row))
		*kept += stays_listed(r, &row);
	return (*kept > 0);
}

static void
put_row(const struct reclaim *r, const struct segment *s,
    struct segment_row row, struct segment_writer *w)
{
	uint32_t kept, back = row.before != 0 ? s->number - row.before : 0;

	if (!count_listed(r, row, &kept))
		return;
	segment_put_topic(w, row.topic, back, kept);
	while (segment_next(&row))
		if (stays_listed(r, &row))
			segment_put_hit(w, &row.hit);
}

/* Append a copy of a REC_INDEX that lists only the messages that are still
 * needed. */
static void
filter_index(const struct reclaim *r, const struct record *rec,
    struct bk_buf *out)
{
	struct record kept = {.type = REC_INDEX};
	struct segment s, left;
	struct segment_writer w;
	struct segment_row row;
	struct bk_buf body = {0};
	uint32_t n;

	if (segment_open(rec->body, &s) != BK_OK)
		return;
	left = s;
	left.ntopics = 0;
	for (uint32_t i = 0; i < s.ntopics; i++)
		left.ntopics +=
		    segment_row_at(&s, i, &row) && count_listed(r, row, &n);
	left.bytes = (uint32_t)((uint64_t)s.bytes * left.ntopics /
	    (s.ntopics > 0 ? s.ntopics : 1));
	segment_begin(&w, &left, &body);
	for (uint32_t i = 0; i < s.ntopics; i++)
		if (segment_row_at(&s, i, &row))
			put_row(r, &s, row, &w);
	kept.body = bk_buf_content(&body);
	record_put(&kept, out);
	bk_buf_fini(&body);
}

static bool
is_needed_message(const struct reclaim *r, const struct record *rec)
{
	const struct index_hit hit = {.first = rec->id, .last = rec->id};

	if (rec->type == REC_DELAY)
		return (r->delays != NULL &&
		    delays_find(r->delays, rec->id) != NULL);
	return (rec->type == REC_MSG && is_live(r, rec->topic, &hit));
}

static void
filter_entry(const struct reclaim *r, const struct log_entry *entry,
    struct bk_buf *out)
{
	struct entry_reader e;
	struct record rec;
	uint32_t n = 0;

	if (entry_open(&e, entry->payload) != BK_OK) {
		xbuf_put(out, entry->payload.data, entry->payload.len);
		return;
	}
	(void)xbuf_reserve(out, ENTRY_HEAD);
	bk_buf_commit(out, ENTRY_HEAD);
	while (entry_next(&e, &rec) == BK_OK) {
		if (rec.type == REC_INDEX)
			filter_index(r, &rec, out);
		else if (is_needed_message(r, &rec)) {
			record_put(&rec, out);
		} else
			continue;
		n++;
	}
	entry_head(bk_buf_head(out), n, e.epoch);
}

/* Functions that read the old entries and write them to the new ledger. */

/* Wake the copier after a read or the writer has reported `status`. */
static void
on_progress(void *arg, enum bk_status status)
{
	struct copier *c = arg;

	if (c->status == BK_OK)
		c->status = status;
	bk_event_signal(&c->progress);
}

static enum bk_status
await_progress(struct copier *c)
{
	enum bk_status status =
	    bk_event_wait(c->reclaim->client->env, &c->progress, BK_FOREVER);

	return (status != BK_OK ? status : c->status);
}

static void
on_read(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct copy_slot *at = arg;
	struct copier *c = at->copier;

	assert(at->read != NULL);
	at->read = NULL;
	c->reclaim->copied_loss |= status == LOG_LOST;
	if (status == BK_ENOENTRY)
		/* The entry was already reclaimed, so write an empty entry in
		 * its place. */
		status = BK_OK;
	else if (status == LOG_LOST) {
		xbuf_put(&at->out, "", COPY_LOST_SIZE);
		status = BK_OK;
	} else if (status == BK_OK)
		filter_entry(c->reclaim, entry, &at->out);
	on_progress(c, status);
}

static void
on_acked(void *arg, int64_t last_entry)
{
	(void)arg;
	(void)last_entry;
}

static void
on_writer_ready(void *arg)
{
	on_progress(arg, BK_OK);
}

/* Add an entry to the new ledger, and empty the buffer. */
static enum bk_status
write_entry(struct copier *c, struct bk_buf *payload)
{
	enum bk_status status = c->status;
	int64_t entry;

	/* After EPIPE, the writer's failed() callback gives the reason. */
	while (status == BK_OK &&
	    bk_writer_add(c->writer, bk_buf_head(payload), bk_buf_len(payload),
		&entry) != 0)
		status = errno == EAGAIN || errno == EPIPE ? await_progress(c) :
							     BK_ENOMEM;
	bk_buf_fini(payload);
	return (status);
}

static enum bk_status
write_entries(struct copier *c, const struct copy_table *positions)
{
	struct bk_buf table = {0};
	enum bk_status status;
	struct copy_slot *at;
	size_t read = 0;

	copy_table_encode(positions, &table);
	status = write_entry(c, &table);
	for (size_t i = 0; i < positions->n && status == BK_OK; i++) {
		for (; read < positions->n && read < i + READ_AHEAD; read++) {
			at = &c->ring[read % READ_AHEAD];
			assert(at->read == NULL && bk_buf_len(&at->out) == 0);
			at->copier = c;
			at->read = log_read(c->reclaim->log,
			    positions->positions[read], on_read, at);
		}
		at = &c->ring[i % READ_AHEAD];
		while (status == BK_OK && at->read != NULL)
			status = await_progress(c);
		if (status == BK_OK)
			status = write_entry(c, &at->out);
	}
	return (status);
}

enum bk_status
copy_entries(struct reclaim *r, const struct copy_table *positions,
    uint64_t messages, int64_t *ledger_id)
{
	static const struct bk_writer_events events = {.acked = on_acked,
	    .writable = on_writer_ready,
	    .failed = on_progress};
	struct copier c = {.reclaim = r};
	enum bk_status status =
	    ledger_create(r->mode.reserve != NULL ? r->mode.reserve : r->client,
		r->claim, messages, &events, &c, &c.writer);

	*ledger_id = status == BK_OK ? bk_writer_ledger(c.writer) : -1;
	if (status == BK_OK)
		status = write_entries(&c, positions);
	if (status == BK_OK)
		status = bk_writer_finish(c.writer);
	for (size_t i = 0; i < READ_AHEAD; i++) {
		log_read_cancel(c.ring[i].read);
		bk_buf_fini(&c.ring[i].out);
	}
	bk_writer_free(c.writer);
	return (status);
}
