/*
 * reclaim_survey.c - finds the entries of a shard's log that are still needed.
 *
 * The search, called a survey, reads the indexes of finished segments in order
 * and collects the positions of needed messages. Each survey examines a limited
 * number of segments and continues where the previous one stopped. The limit is
 * much higher for segments without needed messages, so that ledgers can be
 * deleted as fast as they are filled.
 */
#include "hub-relay/index/reclaim_impl.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

/* One reclamation pass examines at most this many segments that hold needed
 * messages. */
#define LIVE_MAX 128
#define EXAMINED_MAX 4096 /* maximum segments examined in one pass */
#define POSITIONS_MAX ((size_t)4 * COPY_ENTRIES_MAX)

static void examine_next(struct reclaim *r);

void
survey_fini(struct survey *s)
{
	log_read_cancel(s->read);
	log_read_cancel(s->scan.read);
	free(s->segments);
	copy_table_fini(&s->live);
	memset(s, 0, sizeof(*s));
}

static int
add_live_pos(struct survey *s, struct bk_shard_position pos)
{
	if (s->live.n > 0 &&
	    pos_compare(s->live.positions[s->live.n - 1], pos) == 0)
		return (0);
	if (BK_ARRAY_RESERVE(s->live.positions, s->live_size, s->live.n + 1) ==
	    -1)
		return (-1);
	s->live.positions[s->live.n++] = pos;
	return (0);
}

static int
compare_positions(const void *a, const void *b)
{
	return (pos_compare(*(const struct bk_shard_position *)a,
	    *(const struct bk_shard_position *)b));
}

/* Sort the positions and remove duplicates. */
static void
sort_positions(struct copy_table *t)
{
	size_t kept = 0;

	if (t->n == 0)
		return;
	qsort(t->positions, t->n, sizeof(*t->positions), compare_positions);
	for (size_t i = 1; i < t->n; i++)
		if (pos_compare(t->positions[kept], t->positions[i]) != 0)
			t->positions[++kept] = t->positions[i];
	t->n = kept + 1;
}

/* End the search for needed messages, and determine which ledgers were examined
 * completely. */
static void
finish(struct reclaim *r)
{
	struct survey *s = &r->survey;
	uint32_t stays = reclaim_end(r);
	uint32_t open = index_open_ledger(r->index);

	s->below = stays < open ? stays : open;
	if (s->next < index_end(r->index) &&
	    index_segment(r->index, s->next).low < s->below)
		s->below = index_segment(r->index, s->next).low;
	r->from = s->next;
	sort_positions(&s->live);
	reclaim_surveyed(r, BK_OK);
}

static int
add_result(struct survey *s, const struct surveyed *what)
{
	if (BK_ARRAY_RESERVE(s->segments, s->size, s->n + 1) == -1)
		return (-1);
	s->segments[s->n++] = *what;
	return (0);
}

/* Record how much of the current segment is still needed. If `needed` is true,
 * keep the entry with the segment's index; otherwise mark the segment as
 * reclaimed. */
static int
finish_segment(struct reclaim *r, bool needed, const struct surveyed *result)
{
	struct survey *s = &r->survey;

	if (!needed)
		index_reclaimed(r->index, s->next);
	else if (add_live_pos(s, index_segment(r->index, s->next).pos) != 0)
		return (-1);
	s->nlive += needed;
	return (add_result(s, result));
}

/* Collect the log positions of a segment's messages that are still needed. */
static int
examine_segment(struct reclaim *r, const struct segment *st)
{
	struct survey *s = &r->survey;
	uint64_t all = 0, live = 0, n;
	struct segment_row row;

	for (uint32_t i = 0; i < st->ntopics; i++) {
		if (!segment_row_at(st, i, &row))
			continue;
		while (segment_next(&row)) {
			n = row.hit.last - row.hit.first + 1;
			all += n;
			if (!is_live(r, row.topic, &row.hit))
				continue;
			live += n;
			if (add_live_pos(s, row.hit.pos) != 0)
				return (-1);
		}
	}
	return (finish_segment(r, live > 0,
	    &(struct surveyed){st->low, st->bytes,
		live == 0 ? 0 : (size_t)(st->bytes * live / all)}));
}

static int
on_scanned_record(void *arg, const struct record *rec,
    struct bk_shard_position pos)
{
	struct reclaim *r = arg;

	if (rec->type != REC_MSG)
		return (0);
	r->survey.scanned.bytes += rec->body.len;
	if (!is_live(r, rec->topic, &(struct index_hit){.last = rec->id}))
		return (0);
	r->survey.scanned.live += rec->body.len;
	return (add_live_pos(&r->survey, pos));
}

/* Handle the end of a scan of a segment whose index record is lost. Keep the
 * segment while any older segment exists, even if none of its own messages is
 * needed. Index lookups go backwards and stop at a reclaimed segment, so
 * reclaiming this one could hide older messages. */
static void
on_scanned(void *arg, enum bk_status status)
{
	struct reclaim *r = arg;
	struct survey *s = &r->survey;
	bool needed = s->scanned.live > 0 || s->next > index_first(r->index);

	if (status == BK_OK && finish_segment(r, needed, &s->scanned) != 0)
		status = BK_ENOMEM;
	if (status != BK_OK) {
		reclaim_surveyed(r, status);
		return;
	}
	s->next++;
	examine_next(r);
}

static void
on_index(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct reclaim *r = arg;
	struct survey *s = &r->survey;
	uint32_t number = s->next;
	struct segment st;

	s->read = NULL;
	if (status == LOG_LOST) {
		s->scanned = (struct surveyed){
		    .low = index_segment(r->index, number).low};
		s->scan = (struct index_scan){.each = on_scanned_record,
		    .done = on_scanned,
		    .arg = r};
		if (index_scan(r->index, number, &s->scan) == 0)
			return;
		status = BK_ENOMEM;
	} else if (status == BK_ENOENTRY) {
		/* The index record is already deleted. An earlier owner of the
		 * shard reclaimed the segment, but did not record that in a
		 * snapshot. */
		index_reclaimed(r->index, number);
	} else if (status == BK_OK && !segment_in_entry(entry, number, &st)) {
		status = BK_EBADMETA;
	} else if (status == BK_OK && examine_segment(r, &st) != 0) {
		status = BK_ENOMEM;
	}
	if (status != BK_OK && status != BK_ENOENTRY) {
		reclaim_surveyed(r, status);
		return;
	}
	s->next++;
	examine_next(r);
}

static void
examine_next(struct reclaim *r)
{
	uint32_t stays = reclaim_end(r);
	struct survey *s = &r->survey;
	struct index_segment next;

	while (s->next < index_end(r->index) &&
	    index_segment(r->index, s->next).pos.ledger == 0)
		s->next++;
	next = index_segment(r->index, s->next);
	if (s->next >= index_end(r->index) || next.low >= stays ||
	    s->nlive >= LIVE_MAX || s->nexamined >= EXAMINED_MAX ||
	    s->live.n >= POSITIONS_MAX) {
		finish(r);
		return;
	}
	s->nexamined++;
	s->read = log_read(r->log, next.pos, on_index, r);
	if (s->read == NULL)
		reclaim_surveyed(r, BK_ENOMEM);
}

/* Start searching the index for messages that are still needed. Begin at the
 * segment where the previous search stopped, or at the oldest segment if that
 * search reached the end. */
void
survey_begin(struct reclaim *r)
{
	uint32_t first = index_first(r->index), end = index_end(r->index);
	uint32_t stays = reclaim_end(r);
	struct survey *s = &r->survey;

	survey_fini(s);
	s->next = r->from;
	if (s->next < first || s->next >= end ||
	    index_segment(r->index, s->next).low >= stays)
		s->next = first;
	for (uint32_t i = s->next; i > first && s->above == 0; i--)
		s->above = index_segment(r->index, i - 1).pos.ledger;
	examine_next(r);
}
