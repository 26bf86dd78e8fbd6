/*
 * reclaim_survey.c - finds the entries of a shard's log that are still needed.
 *
 * The search, called a survey, reads the stored index records in order, then
 * the in-memory index, and collects the positions of needed messages. Each
 * survey examines a limited number of segments and continues where the previous
 * one stopped. The limit is much higher for segments without needed messages,
 * so that ledgers can be deleted as fast as they are filled.
 *
 * As its last step, the survey looks up each ledger's length. The unneeded
 * bytes are that length minus the needed messages, and so include the records
 * that are not messages, which the index does not list.
 */
#include "hub-relay/index/reclaim_impl.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/ledger.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* One reclamation pass examines at most this many segments that hold needed
 * messages. */
#define LIVE_MAX 128
/* One reclamation pass examines at most this many index segments. */
#define EXAMINED_MAX 4096
#define POSITIONS_MAX ((size_t)4 * COPY_ENTRIES_MAX)

void
survey_fini(struct survey *s)
{
	free(s->ledgers);
	copy_table_fini(&s->live);
	memset(s, 0, sizeof(*s));
}

static void
add_live_pos(struct survey *s, struct bk_shard_position pos)
{
	if (s->live.n > 0 &&
	    pos_compare(s->live.positions[s->live.n - 1], pos) == 0)
		return;
	XARRAY_RESERVE(s->live.positions, s->live_size, s->live.n + 1);
	s->live.positions[s->live.n++] = pos;
}

static int
compare_positions(const void *a, const void *b)
{
	return (pos_compare(*(const struct bk_shard_position *)a,
	    *(const struct bk_shard_position *)b));
}

/* Sort the log positions in `t` and remove duplicates. */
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

/* Add an element to s->ledgers for each ledger that the shard has gained since the
 * search began. */
static void
cover_ledgers(struct reclaim *r)
{
	size_t n = claim_at(r->claim)->nledgers;
	struct survey *s = &r->survey;

	XARRAY_RESERVE(s->ledgers, s->size, n);
	while (s->n < n)
		s->ledgers[s->n++] = (struct usage){0};
}

static uint64_t
count_needed(const struct reclaim *r, uint32_t topic,
    const struct index_hit *hit)
{
	struct bk_id_range range = r->needed(r->needed_arg, topic, hit->first);
	uint64_t n = 0;

	for (; range.last < hit->last;
	     range = r->needed(r->needed_arg, topic, range.last + 1))
		n += range.last - range.first + 1;
	return (range.first <= hit->last ? n + hit->last - range.first + 1 : n);
}

/* Keep the entry at `pos`, and add `n` of its messages to the totals of its ledger. */
static void
count_live(struct reclaim *r, struct bk_shard_position pos, uint64_t n,
    size_t bytes)
{
	const struct bk_shard *node = claim_at(r->claim);
	const struct bk_shard_ledger *g = bk_shard_find(node, pos.ledger);
	struct survey *s = &r->survey;

	cover_ledgers(r);
	add_live_pos(s, pos);
	if (g != NULL) {
		s->ledgers[g - node->ledgers].messages += n;
		s->ledgers[g - node->ledgers].live += bytes;
	}
}

/*
 * `hit` describes a topic's messages in one log entry, and `bytes` is their
 * size. Add the needed part to the totals of its ledger. Return true if the index
 * must keep listing the topic here.
 */
static bool
count_hit(struct reclaim *r, uint32_t topic, const struct index_hit *hit,
    size_t bytes)
{
	uint64_t n = count_needed(r, topic, hit);

	if (n == 0)
		return (follows_live(r, topic, hit));
	count_live(r, hit->pos, n,
	    (size_t)(bytes * n / (hit->last - hit->first + 1)));
	return (true);
}

/* Count the delayed messages, which the index does not list. */
static void
count_delayed(struct reclaim *r, const struct delays *t)
{
	for (size_t i = 0, end; i < t->nplaced; i = end) {
		struct bk_shard_position pos = t->items[i].pos;
		size_t bytes = 0;

		for (end = i; end < t->nplaced &&
		     pos_compare(t->items[end].pos, pos) == 0;
		     end++)
			bytes += t->items[end].size;
		count_live(r, pos, end - i, bytes);
	}
}

/* Functions that determine the needed and unneeded bytes of each ledger. */

static bool
is_in_tail(const struct reclaim *r, const struct bk_shard_ledger *g)
{
	return (
	    r->from == 0 && g->first >= claim_at(r->claim)->snapshot.ledger);
}

/* Return `length` * `now` / `before`: the estimated bytes that remain when only
 * `now` of a ledger's `before` messages or entries are kept. Return `length` if
 * `before` is unknown (not positive). */
static size_t
remaining_share(int64_t length, uint64_t now, int64_t before)
{
	return ((size_t)(before > 0 && now < (uint64_t)before ?
		(double)length * (double)now / (double)before :
		(double)length));
}

/*
 * Estimate how many bytes are still needed in a ledger that compaction wrote,
 * from the fraction of its messages and entries that are still needed. Do not
 * use the sizes in the index. They are so rough that a new copy could seem
 * mostly unneeded, and would then be copied again and again.
 */
static size_t
live_in_copy(const struct usage *u, const struct bk_ledger_meta *m)
{
	size_t by_messages =
	    remaining_share(m->length, u->messages, ledger_messages(m));
	size_t by_entries = remaining_share(m->length, u->nlive, m->last_entry);

	return (by_messages < by_entries ? by_messages : by_entries);
}

/* Compute the unneeded bytes of the shard's ledger at index `i`, if the ledger
 * may be compacted or is in the tail (the ledgers from the snapshot onwards). */
static enum bk_status
measure(struct reclaim *r, size_t i)
{
	/* A copy, because a rollover replaces the list during the read below. */
	const struct bk_shard_ledger g = claim_at(r->claim)->ledgers[i];
	struct usage *u = &r->survey.ledgers[i];
	int64_t length = log_open_length(r->log, g.first);
	struct bk_ledger_meta m;
	enum bk_status status;

	assert(i < r->survey.n && r->survey.n <= claim_at(r->claim)->nledgers);
	if (!is_in_tail(r, &g) &&
	    (!is_surveyed(&r->survey, &g) || u->nlive == 0))
		return (BK_OK);
	if (length < 0) {
		status = bk_ledger_read(r->client->tree, g.ledger_id,
		    BK_NO_WATCH, &m, NULL);
		if (status != BK_OK && status != BK_ENOLEDGER &&
		    status != BK_EBADMETA)
			return (status);
		length = status == BK_OK ? m.length : 0;
		if (status == BK_OK && g.copy)
			u->live = live_in_copy(u, &m);
		bk_ledger_meta_fini(&m);
	}
	u->dead = (size_t)length > u->live ? (size_t)length - u->live : 0;
	if (is_in_tail(r, &g)) {
		r->result.tail_live += u->live;
		r->result.tail_dead += u->dead;
	}
	return (BK_OK);
}

/* s->live is the sorted list of the log entries that are still needed. For each
 * ledger, record the range of that list which holds the ledger's entries. */
static void
assign_positions(struct reclaim *r)
{
	const struct bk_shard_ledger *g = claim_at(r->claim)->ledgers;
	struct survey *s = &r->survey;
	size_t at = 0;

	for (size_t i = 0; i < s->n; i++) {
		while (
		    at < s->live.n && s->live.positions[at].ledger < g[i].first)
			at++;
		s->ledgers[i].first_live = at;
		while (
		    at < s->live.n && s->live.positions[at].ledger <= g[i].last)
			at++;
		s->ledgers[i].nlive = at - s->ledgers[i].first_live;
	}
}

/* Functions that search the message index for messages that are still
 * needed. */

/*
 * Add a hit (a topic's messages in one log entry) from the in-memory index to
 * its ledger's total of needed bytes, if the hit is needed. Return false, which
 * removes the hit from the index, if it is unneeded and its ledger is about to
 * be reclaimed.
 */
static bool
examine_open_hit(void *arg, uint32_t topic, const struct index_hit *hit,
    size_t bytes)
{
	struct reclaim *r = arg;

	if (!count_hit(r, topic, hit, bytes))
		return (hit->pos.ledger >= r->survey.below);
	/* A replay removes the hits of deleted ledgers, which would hide the topic's
	 * older messages. The entry therefore stays, even if it becomes empty. */
	add_live_pos(&r->survey, hit->pos);
	return (true);
}

/* End the search for needed messages, and determine which ledgers were examined
 * completely. */
static void
end_search(struct reclaim *r)
{
	struct survey *s = &r->survey;
	bool at_end = s->next >= index_end(r->index);
	uint32_t low =
	    at_end ? UINT32_MAX : index_segment(r->index, s->next).low;

	s->below = low < reclaim_end(r) ? low : reclaim_end(r);
	r->from = at_end ? 0 : s->next;
	r->result.more = low < reclaim_end(r);
	index_prune(r->index, examine_open_hit, r);
	if (r->delays != NULL)
		count_delayed(r, r->delays);
	cover_ledgers(r);
	sort_positions(&s->live);
	assign_positions(r);
}

/*
 * Finish examining the current index segment. If it has needed messages, mark
 * the log entry that holds its index record as needed too. Otherwise mark the
 * segment as reclaimed. A segment that starts in ledger reclaim_end() or later
 * must not be reclaimed, so it always counts as needed.
 */
static void
finish_segment(struct reclaim *r, bool needed)
{
	struct survey *s = &r->survey;
	struct index_segment segment = index_segment(r->index, s->next);

	if (segment.low >= reclaim_end(r))
		needed = true;
	else
		s->nlive += needed;
	if (!needed)
		index_reclaimed(r->index, s->next);
	else
		add_live_pos(s, segment.pos);
}

/* Collect the log positions of a segment's messages that are still needed. The
 * index has only their total size, so assume that all have the same size. */
static void
examine_segment(struct reclaim *r, const struct segment *st)
{
	struct segment_row row;
	uint64_t all = 0, n;
	bool needed = false;

	for (uint32_t i = 0; i < st->ntopics; i++)
		for (bool ok = segment_row_at(st, i, &row);
		     ok && segment_next(&row);)
			all += row.hit.last - row.hit.first + 1;
	for (uint32_t i = 0; i < st->ntopics && all > 0; i++)
		for (bool ok = segment_row_at(st, i, &row);
		     ok && segment_next(&row);) {
			n = row.hit.last - row.hit.first + 1;
			needed |= count_hit(r, row.topic, &row.hit,
			    (size_t)(st->bytes * n / all));
		}
	finish_segment(r, needed);
}

static void
on_scanned_record(void *arg, const struct record *rec,
    struct bk_shard_position pos)
{
	struct reclaim *r = arg;

	if (rec->type == REC_MSG)
		r->survey.scan_found_live |= count_hit(r, rec->topic,
		    &(struct index_hit){pos, rec->id, rec->id}, rec->body.len);
}

static void
on_scanned(void *arg, enum bk_status status)
{
	struct reclaim *r = arg;

	bk_event_complete(&r->survey.scanned, status);
}

/* Examine the current segment, whose index record is lost, entry by entry. Keep
 * the segment while any older segment exists, even if none of its own messages
 * is needed. Index lookups go backwards and stop at a reclaimed segment, so
 * reclaiming this one could hide older messages. */
static enum bk_status
scan_segment(struct reclaim *r)
{
	struct index_scan scan = {.each = on_scanned_record,
	    .done = on_scanned,
	    .arg = r};
	struct survey *s = &r->survey;
	enum bk_status status;

	s->scan_found_live = false;
	index_scan(r->index, s->next, &scan);
	status = bk_event_wait(r->client->env, &s->scanned, BK_FOREVER);
	log_read_cancel(scan.read);
	if (status == BK_OK)
		finish_segment(r,
		    s->scan_found_live || s->next > index_first(r->index));
	return (status);
}

/* Examine the current segment, whose index record is at `pos`. */
static enum bk_status
read_segment(struct reclaim *r, struct bk_shard_position pos)
{
	const struct log_entry *entry;
	enum bk_status status = log_fetch(r->log, pos, &entry);
	struct segment st;

	if (status == LOG_LOST)
		return (scan_segment(r));
	if (status == BK_ENOENTRY) {
		/* The log entry with this segment's index record no longer
		 * exists. An earlier owner of the shard freed the segment, but
		 * did not record that in a snapshot. Mark the segment as
		 * reclaimed now. */
		index_reclaimed(r->index, r->survey.next);
		return (BK_OK);
	}
	if (status != BK_OK)
		return (status);
	if (!segment_in_entry(entry, r->survey.next, &st))
		return (BK_EBADMETA);
	examine_segment(r, &st);
	return (BK_OK);
}

/*
 * Return true if the search for needed messages should stop before the index
 * segment that starts in `ledger`.
 *
 * - If that ledger may be reclaimed, stop once the search has reached one of
 *   its work limits.
 * - Otherwise the search only measures how much space a new ledger and snapshot
 *   would free. Stop if r->keep_from keeps a ledger from before the current
 *   snapshot, because all later ledgers must then be kept anyway.
 */
static bool
stops_before(const struct reclaim *r, uint32_t ledger)
{
	const struct survey *s = &r->survey;

	if (ledger >= reclaim_end(r))
		return (r->keep_from < claim_at(r->claim)->snapshot.ledger);
	return (s->nlive >= LIVE_MAX || s->nexamined >= EXAMINED_MAX ||
	    s->live.n >= POSITIONS_MAX);
}

/* Begin at the segment where the previous search stopped, or at the oldest segment if that
 * search reached the end. */
enum bk_status
survey_run(struct reclaim *r)
{
	uint32_t first = index_first(r->index), end = index_end(r->index);
	uint32_t stays = reclaim_end(r);
	struct survey *s = &r->survey;
	struct index_segment next;
	enum bk_status status = BK_OK;

	assert(s->n == 0 && s->live.n == 0);
	s->next = r->from;
	if (s->next < first || s->next >= end ||
	    index_segment(r->index, s->next).low >= stays)
		s->next = first;
	s->start = s->next;
	for (uint32_t i = s->next; i > first && s->above == 0; i--)
		s->above = index_segment(r->index, i - 1).pos.ledger;
	for (; s->next < index_end(r->index); s->next++) {
		if ((next = index_segment(r->index, s->next)).pos.ledger == 0)
			continue;
		if (stops_before(r, next.low))
			break;
		s->nexamined++;
		if ((status = read_segment(r, next.pos)) != BK_OK)
			return (status);
	}
	end_search(r);
	for (size_t i = 0; i < s->n && status == BK_OK; i++)
		status = measure(r, i);
	return (status);
}
