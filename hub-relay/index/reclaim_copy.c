/*
 * reclaim_copy.c - copies the log entries that are still needed into a new
 * ledger. The ledger starts with the table of original positions (see
 * copy_table.h). The entries follow, stripped of the records that are no longer
 * needed.
 */
#include "hub-relay/index/reclaim_impl.h"

#include "hub-relay/persistence/ledger.h"

#include <errno.h>
#include <stdlib.h>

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
	struct copy_table positions; /* owned by the caller */
	struct bk_writer *writer;
	/* The entry at positions[i] is buffered in ring[i % READ_AHEAD]. */
	struct copy_slot ring[READ_AHEAD];
	size_t read, written; /* reads started and entries written */
	bool closing;
};

static void pump(struct copier *c);

static void
end(struct copier *c, enum bk_status status)
{
	struct reclaim *r = c->reclaim;
	int64_t id = c->writer != NULL ? bk_writer_ledger(c->writer) : -1;

	r->copier = NULL;
	copier_free(c);
	reclaim_copied(r, status, id);
}

/* Functions that remove unneeded records from an entry. */

/* `row` lists the log entries that hold one topic's messages in an index
 * segment. Set *kept to the number of those entries that are still needed.
 * Return true if there are any. */
static bool
count_live(const struct reclaim *r, struct segment_row row, uint32_t *kept)
{
	*kept = 0;
	while (segment_next(&row))
		*kept += is_live(r, row.topic, &row.hit);
	return (*kept > 0);
}

static int
put_row(const struct reclaim *r, const struct segment *s,
    struct segment_row row, struct segment_writer *w)
{
	uint32_t kept, back = row.before != 0 ? s->number - row.before : 0;

	if (!count_live(r, row, &kept))
		return (0);
	if (segment_put_topic(w, row.topic, back, kept) != 0)
		return (-1);
	while (segment_next(&row))
		if (is_live(r, row.topic, &row.hit) &&
		    segment_put_hit(w, &row.hit) != 0)
			return (-1);
	return (0);
}

/* Append a copy of a REC_INDEX that lists only the messages that are still
 * needed. */
static int
filter_index(const struct reclaim *r, const struct record *rec,
    struct bk_buf *out)
{
	struct record kept = {.type = REC_INDEX};
	struct segment s, left;
	struct segment_writer w;
	struct segment_row row;
	struct bk_buf body = {0};
	uint32_t n;
	int rc;

	if (segment_open(rec->body, &s) != BK_OK)
		return (0);
	left = s;
	left.ntopics = 0;
	for (uint32_t i = 0; i < s.ntopics; i++)
		left.ntopics +=
		    segment_row_at(&s, i, &row) && count_live(r, row, &n);
	left.bytes = (uint32_t)((uint64_t)s.bytes * left.ntopics /
	    (s.ntopics > 0 ? s.ntopics : 1));
	rc = segment_begin(&w, &left, &body);
	for (uint32_t i = 0; i < s.ntopics && rc == 0; i++)
		if (segment_row_at(&s, i, &row))
			rc = put_row(r, &s, row, &w);
	kept.body = bk_buf_content(&body);
	if (rc == 0)
		rc = record_put(&kept, out);
	bk_buf_fini(&body);
	return (rc);
}

static int
filter_entry(const struct reclaim *r, const struct log_entry *entry,
    struct bk_buf *out)
{
	struct entry_reader e;
	struct record rec;
	uint32_t n = 0;
	int rc = 0;

	if (entry_open(&e, entry->payload) != BK_OK)
		return (
		    bk_buf_put(out, entry->payload.data, entry->payload.len));
	if (bk_buf_reserve(out, ENTRY_HEAD) == NULL)
		return (-1);
	bk_buf_commit(out, ENTRY_HEAD);
	while (rc == 0 && entry_next(&e, &rec) == BK_OK) {
		struct index_hit hit = {.last = rec.id};

		if (rec.type == REC_INDEX)
			rc = filter_index(r, &rec, out);
		else if (rec.type == REC_MSG && is_live(r, rec.topic, &hit))
			rc = record_put(&rec, out);
		else
			continue;
		n++;
	}
	entry_head(bk_buf_head(out), n, e.epoch);
	return (rc);
}

/* Functions that read the old entries and write them to the new ledger. */

static void
on_read(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct copy_slot *at = arg;
	struct copier *c = at->copier;

	at->read = NULL;
	c->reclaim->copied_loss |= status == LOG_LOST;
	if (status == BK_ENOENTRY)
		/* The entry was already reclaimed, so write an empty entry in
		 * its place. */
		status = BK_OK;
	else if (status == LOG_LOST)
		status = bk_buf_put(&at->out, "", COPY_LOST_SIZE) == 0 ?
		    BK_OK :
		    BK_ENOMEM;
	else if (status == BK_OK &&
	    filter_entry(c->reclaim, entry, &at->out) != 0)
		status = BK_ENOMEM;
	if (status != BK_OK)
		end(c, status);
	else
		pump(c);
}

static void
on_closed(void *arg, enum bk_status status)
{
	end(arg, status);
}

/* Write the next entry to the new ledger and return 1. Return 0 if the entry
 * has not been read yet, or if the writer is full or has failed; a later
 * callback continues or ends the copy. Return -1 when out of memory. */
static int
write_next(struct copier *c)
{
	struct copy_slot *at = &c->ring[c->written % READ_AHEAD];
	int64_t entry;

	if (c->written == c->read || at->read != NULL)
		return (0);
	if (bk_writer_add(c->writer, bk_buf_head(&at->out),
		bk_buf_len(&at->out), &entry) != 0)
		return (errno == EAGAIN || errno == EPIPE ? 0 : -1);
	bk_buf_fini(&at->out);
	c->written++;
	return (1);
}

static void
pump(struct copier *c)
{
	struct copy_slot *at;
	int r;

	while ((r = write_next(c)) == 1)
		continue;
	if (r == -1) {
		end(c, BK_ENOMEM);
		return;
	}
	while (c->read < c->positions.n && c->read < c->written + READ_AHEAD) {
		at = &c->ring[c->read % READ_AHEAD];
		at->copier = c;
		at->read = log_read(c->reclaim->log,
		    c->positions.positions[c->read], on_read, at);
		if (at->read == NULL) {
			end(c, BK_ENOMEM);
			return;
		}
		c->read++;
	}
	if (c->written == c->positions.n && !c->closing) {
		c->closing = true;
		bk_writer_close(c->writer, on_closed, c);
	}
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
	pump(arg);
}

static void
on_writer_failed(void *arg, enum bk_status status)
{
	struct copier *c = arg;

	if (!c->closing)
		end(c, status);
}

static void
on_created(void *arg, enum bk_status status, struct bk_writer *w)
{
	struct reclaim *r = bk_weakref_release(arg);
	struct bk_buf table = {0};
	struct copier *c;
	int64_t entry;

	if (r == NULL) {
		bk_writer_free(w);
		return;
	}
	c = r->copier;
	c->writer = w;
	if (status == BK_OK &&
	    (copy_table_encode(&c->positions, &table) != 0 ||
		bk_writer_add(w, bk_buf_head(&table), bk_buf_len(&table),
		    &entry) != 0))
		status = BK_ENOMEM;
	bk_buf_fini(&table);
	if (status != BK_OK)
		end(c, status);
	else
		pump(c);
}

void
copier_start(struct reclaim *r, const struct copy_table *positions,
    uint64_t messages)
{
	static const struct bk_writer_events events = {.acked = on_acked,
	    .writable = on_writer_ready,
	    .failed = on_writer_failed};
	struct copier *c = calloc(1, sizeof(*c));

	if (c == NULL) {
		reclaim_copied(r, BK_ENOMEM, -1);
		return;
	}
	r->copier = c;
	c->reclaim = r;
	c->positions = *positions;
	ledger_create(r->mode.reserve != NULL ? r->mode.reserve : r->client,
	    r->claim, messages, &events, c, on_created,
	    bk_weakref_acquire(r->weakref));
}

void
copier_free(struct copier *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < READ_AHEAD; i++) {
		log_read_cancel(c->ring[i].read);
		bk_buf_fini(&c->ring[i].out);
	}
	bk_writer_free(c->writer);
	free(c);
}
