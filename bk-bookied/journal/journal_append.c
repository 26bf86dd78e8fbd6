/*
 * journal_append.c - appends records to the open batch.
 *
 * journal_append() copies a record into the open batch. journal_end_iteration()
 * either writes that batch directly or offers it to the syncer thread. The next
 * append takes an offered batch back, unless the thread has started to write
 * it. All records that arrive during one sync thus share the next batch.
 *
 * A record that does not fit is split across batches, and if necessary across
 * segments. Space is checked first: if no spare segment is ready or too many
 * batches are queued, the append fails with EAGAIN or ENOSPC.
 */
#include "bk-bookied/journal/journal_impl.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

/* The event loop thread may write and sync a batch itself if the batch has at
 * most this many records. That is enough for one request, which normally
 * appends at most a master key, an entry or entry batch, and a fence. */
#define INLINE_RECORDS 3
/* Appends fail with EAGAIN once this many batches wait to be written. */
#define WAITING_MAX 8

/* Functions that manage the batch that is being filled. */

/* Advance the current segment's `end` offset past the batch being filled,
 * including that batch's padding. */
static void
update_segment_end(struct journal *j)
{
	const struct slot *slot = j->filling;
	uint64_t end = slot->offset + batch_padded(slot->batch.len);

	assert(slot->segment == j->current && slot->batch.records > 0);
	journal_count_written(j, end - j->current->end);
	spares_count_written(j->spares, end - j->current->end);
	j->current->end = end;
	assert(j->current->end <= j->current->size);
}

static void
push_filling(struct journal *j)
{
	struct slot *slot = j->filling;

	update_segment_end(j);
	j->filling = NULL;
	syncer_push(j->syncer, slot);
}

/* Take the open batch back from the syncer thread, so that more records can be
 * appended. If the thread has already started to write the batch, clear
 * j->filling instead. */
static void
take_back(struct journal *j)
{
	if (!j->offered)
		return;
	j->offered = false;
	if (!syncer_take_back(j->syncer, j->filling))
		j->filling = NULL;
}

static size_t
batch_capacity(const struct journal *j)
{
	size_t used;

	if (j->filling == NULL)
		return (0);
	used = j->filling->batch.len + BATCH_RECORD;
	return (used < j->limit ? j->limit - used : 0);
}

/* Return the size limit of a batch that starts at the segment's current end. */
static size_t
batch_limit(const struct segment *s)
{
	uint64_t left = s != NULL ? s->size - s->end : 0;

	return (left < BATCH_MAX ? (size_t)left : BATCH_MAX);
}

static int
next_segment(struct journal *j, bool reserve)
{
	struct segment *s = spares_take(j->spares, reserve, j->next);

	if (s == NULL)
		return (-1);
	j->current = s;
	TAILQ_INSERT_TAIL(&j->live, s, link);
	j->unflushed.segments++;
	return (0);
}

static int
begin_batch(struct journal *j, bool reserve)
{
	struct slot *slot;

	assert(j->filling == NULL && !j->offered);
	if (batch_limit(j->current) < BATCH_BLOCK &&
	    next_segment(j, reserve) == -1)
		return (-1);
	slot = syncer_slot(j->syncer);
	slot->segment = j->current;
	slot->offset = j->current->end;
	slot->number = j->next++;
	j->current->last = slot->number;
	j->limit = batch_limit(j->current);
	assert(slot->offset % BATCH_BLOCK == 0 && j->limit >= BATCH_BLOCK);
	j->filling = slot;
	return (0);
}

/* Return the free bytes in the current segment after the open batch's
 * records. */
static uint64_t
segment_capacity(const struct journal *j)
{
	const struct segment *s = j->current;

	/* Check `offered` before using the batch. Once a batch is offered to
	 * the syncer thread, that thread may write and free it at any time. */
	if (j->filling != NULL && !j->offered)
		return (s->size - j->filling->offset - j->filling->batch.len);
	return (s != NULL ? s->size - s->end : 0);
}

bool
journal_can_hold(struct journal *j, size_t len, bool reserve)
{
	size_t nspares, batches;
	uint64_t capacity, need;

	capacity =
	    segment_capacity(j) + spares_capacity(j->spares, reserve, &nspares);
	batches = (size_t)(capacity / BATCH_MAX) + nspares + 2;
	need = len + batches * (BATCH_HEADER + BATCH_RECORD);
	if (capacity >= need)
		return (true);
	spares_request(j->spares, need);
	return (false);
}

static uint64_t
refuse(struct journal *j, int error)
{
	j->refused = true;
	errno = error;
	return (0);
}

/* Return 0 if a record of len bytes can be appended now, or an errno value. */
static int
check_capacity(struct journal *j, size_t len, bool reserve)
{
	size_t most = reserve ? 2 * WAITING_MAX : WAITING_MAX;

	if (!reserve && j->full)
		return (ENOSPC);
	if (len <= batch_capacity(j))
		return (0);
	if (syncer_waiting(j->syncer) >= most)
		return (EAGAIN);
	if (journal_can_hold(j, len, reserve))
		return (0);
	if (len > j->lacking) {
		j->lacking = len;
		bk_wake_up(j->wake);
	}
	journal_update_full(j);
	return (j->full ? ENOSPC : EAGAIN);
}

/* Functions that append records. */

/* A cursor over the byte ranges (`pieces`) that are concatenated to form one
 * journal record. */
struct source {
	const struct bk_bytes *pieces;
	size_t at;   /* Bytes of pieces[0] already copied. */
	size_t left; /* Bytes of the record not yet copied. */
};

static void
copy_pieces(struct source *from, uint8_t *to, size_t len)
{
	from->left -= len;
	while (len > 0) {
		size_t n = from->pieces->len - from->at;

		if (n == 0) {
			from->pieces++;
			from->at = 0;
			continue;
		}
		if (n > len)
			n = len;
		memcpy(to, from->pieces->data + from->at, n);
		from->at += n;
		to += n;
		len -= n;
	}
}

/* Append as much of the record as fits in the open batch. */
static void
put_part(struct journal *j, enum journal_kind kind, struct source *from,
    uint8_t flags)
{
	struct batch *b = &j->filling->batch;
	size_t capacity = batch_capacity(j);
	size_t len = from->left < capacity ? from->left : capacity;

	assert(!j->offered && capacity > 0);
	copy_pieces(from, batch_open_record(b, len), len);
	if (from->left > 0)
		flags |= BATCH_UNFINISHED;
	batch_close_record(b, len, (uint8_t)kind, flags);
}

/* Keep the segments of a split record until the whole record is flushed. To do
 * so, set `last` in `first` and all later segments to the position of the
 * record's last part. */
static void
retain_segments(struct journal *j, struct segment *first)
{
	for (; first != NULL; first = TAILQ_NEXT(first, link))
		first->last = j->filling->number;
}

static int
put_record(struct journal *j, enum journal_kind kind, struct source *from,
    bool reserve)
{
	struct segment *first = NULL;
	uint8_t flags = 0;

	do {
		if (j->filling != NULL && batch_capacity(j) == 0)
			push_filling(j);
		if (j->filling == NULL && begin_batch(j, reserve) == -1)
			return (-1);
		if (first == NULL)
			first = j->current;
		put_part(j, kind, from, flags);
		flags = BATCH_CONTINUES;
	} while (from->left > 0);
	if (first != j->current)
		retain_segments(j, first);
	return (0);
}

uint64_t
journal_append(struct journal *j, enum journal_kind kind,
    const struct bk_bytes *pieces, size_t npieces, bool reserve)
{
	struct source from = {.pieces = pieces};
	size_t i;
	int error;

	for (i = 0; i < npieces; i++)
		from.left += pieces[i].len;
	if (j->failed || from.left > JOURNAL_RECORD_MAX) {
		errno = j->failed ? EIO : EMSGSIZE;
		return (0);
	}
	take_back(j);
	error = check_capacity(j, from.left, reserve);
	if (error != 0)
		return (refuse(j, error));
	if (put_record(j, kind, &from, reserve) == -1)
		return (refuse(j, errno));
	return (j->filling->number);
}

bool
journal_end_iteration(struct journal *j)
{
	struct slot *slot = j->filling;

	if (slot == NULL || j->offered || j->failed)
		return (false);
	update_segment_end(j);
	if (slot->batch.records <= INLINE_RECORDS &&
	    syncer_write_now(j->syncer, slot)) {
		j->filling = NULL;
		journal_deliver(j);
		return (true);
	}
	j->offered = true;
	j->offered_number = slot->number;
	syncer_offer(j->syncer, slot);
	return (false);
}

uint64_t
journal_filling(const struct journal *j)
{
	/* Once the batch j->filling has been offered to the syncer thread, that
	 * thread may free it at any time. Use the saved batch number then. */
	if (j->offered)
		return (j->offered_number);
	return (j->filling != NULL ? j->filling->number : j->next);
}

void
journal_push(struct journal *j)
{
	take_back(j);
	if (j->filling != NULL)
		push_filling(j);
}
