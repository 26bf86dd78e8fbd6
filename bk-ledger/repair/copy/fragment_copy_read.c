/*
 * fragment_copy_read.c - chooses the replica from which each entry is copied.
 *
 * The copy keeps reading from one bookie for as long as that bookie returns
 * intact entries with timestamps, so that the entries can be read in large
 * batches. It leaves a slow bookie as client/core/slow_bookie.h describes.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "base/xalloc.h"
#include "client/core/error_rank.h"

#include <bsd/string.h>
#include <string.h>

/* A source bookie that returned an error or an entry without a timestamp is
 * tried again after this many entries, because the problem may affect only a
 * part of the fragment. */
#define RECONSIDER_ENTRIES 4096
/* To read ahead from a bookie, predict() searches for the next entry that the
 * copy will probably need from it. The search gives up after this many
 * entries. */
#define PREDICT_MAX 256
/* A copy fails once an unresponsive bookie has made it skip this many entries in
 * a row, because each further entry could cost a timeout. */
#define UNANSWERED_MAX 64

/* The reasons why an entry could not be read. */
struct read_errors {
	enum bk_status status; /* The error that best explains the failure. */
	bool unanswered;       /* A bookie did not respond. */
	/* A registered bookie did not respond, so the entry may exist there. */
	bool may_exist;
	/* Access control, SASL or TLS prevented a read from a bookie, so the
	 * entry may exist there. */
	bool refused;
};

static const char *
source_id(const struct fragment_copy *p, int position)
{
	return (p->config.checked->meta
		    .fragments[p->config.fragment->fragment_index]
		    .bookies[position]);
}

bool
copy_is_assigned(const struct fragment_copy *p, const char *bookie)
{
	for (uint64_t m = bk_quorum_write_set(p->quorum, p->next); m != 0;
	     m &= m - 1)
		if (strcmp(source_id(p, __builtin_ctzll(m)), bookie) == 0)
			return (true);
	return (false);
}

/* Rank the bookie at this ensemble position as a source for an entry; a lower
 * number is better. Usable bookies come first, then slow ones, and then unresponsive or
 * lost ones. Bookies whose replica is known to be missing or corrupt come last. */
static int
rank(const struct fragment_copy *p, int position, int64_t entry)
{
	const struct member_check *m = &p->config.fragment->members[position];
	int health = (int)p->sources[position].health;

	if (!m->all && bk_runs_contain(&m->missing, entry))
		health = SOURCE_ABSENT + 1;
	return (health * (SOURCE_DOWN + 1) + (int)p->sources[position].state);
}

/* Return the ensemble position of the best bookie to read an entry from.
 * `positions` is a bit mask of the candidates, and must not be 0. */
static int
best_source(const struct fragment_copy *p, uint64_t positions, int64_t entry)
{
	int best = INT32_MAX, size = p->quorum->ensemble_size;

	for (; positions != 0; positions &= positions - 1) {
		int position = __builtin_ctzll(positions);
		int r = rank(p, position, entry) * size +
		    (position + size - p->preferred) % size;

		if (r < best)
			best = r;
	}
	return ((best + p->preferred) % size);
}

static struct bk_peer *
peer_at(const struct fragment_copy *p, int position)
{
	return (bk_scan_pending(p->sources[position].scan).peer);
}

/* If the best of these sources for entry p->next is slow, prefer another of its rank. */
static void
avoid_slow_source(struct fragment_copy *p, uint64_t positions)
{
	int best = best_source(p, positions, p->next);

	for (; positions != 0; positions &= positions - 1) {
		int other = __builtin_ctzll(positions);

		if (rank(p, other, p->next) == rank(p, best, p->next) &&
		    bk_should_switch(p->env, peer_at(p, best),
			peer_at(p, other)))
			best = p->preferred = other;
	}
}

/* Like best_source() for entry p->next, but first use up what a formerly preferred source
 * has read ahead. */
static int
next_source(struct fragment_copy *p, uint64_t positions)
{
	int best = best_source(p, positions, p->next);

	for (uint64_t left = positions; left != 0; left &= left - 1) {
		struct copy_source *s = &p->sources[__builtin_ctzll(left)];

		if (s->speculated != p->next &&
		    bk_scan_has_requested(s->scan, p->next) &&
		    rank(p, s->position, p->next) == rank(p, best, p->next))
			return (s->position);
	}
	avoid_slow_source(p, positions);
	return (best_source(p, positions, p->next));
}

/* Return whether the copy will probably read the entry from bookie `s`, so that
 * reading it ahead is worthwhile. `s` must be in the entry's write set, and
 * must be the preferred source once the bookies whose latest read failed are
 * ruled out. */
static bool
is_expected(const struct copy_source *s, int64_t entry)
{
	const struct fragment_copy *p = s->copy;
	uint64_t left = bk_quorum_write_set(p->quorum, entry);

	while ((left >> s->position & 1) != 0) {
		int best = best_source(p, left, entry);

		if (best == s->position)
			return (true);
		if (p->sources[best].state < SOURCE_ERROR)
			break;
		left &= ~(UINT64_C(1) << best);
	}
	return (false);
}

static int64_t
predict(void *arg, int64_t from)
{
	const struct copy_source *s = arg;

	for (int i = 0; i < PREDICT_MAX; i++, from++)
		if ((from = copy_next_needed(s->copy, from)) < 0 ||
		    is_expected(s, from))
			return (from);
	return (-1);
}

static void
source_ready(void *arg)
{
	const struct copy_source *s = arg;

	copy_continue(s->copy);
}

static void
note_error(struct copy_source *s, enum bk_status status, struct read_errors *e)
{
	const struct bk_candidates *candidates = &s->copy->config.c->candidates;

	e->status = bk_error_most_informative(e->status, status);
	e->refused |= bk_error_is_refusal(status);
	s->state = copy_is_transient(status) ? SOURCE_DOWN : SOURCE_ERROR;
	if (s->state != SOURCE_DOWN && status != BK_EPROTO)
		return;
	e->unanswered = true;
	if (candidates->known(candidates->arg, source_id(s->copy, s->position)))
		e->may_exist = true;
}

/* Schedule another attempt to read entry p->next after a delay. Return false if
 * no retry is left. */
static bool
schedule_retry(struct fragment_copy *p)
{
	if (p->retries == COPY_RETRIES)
		return (false);
	p->resume_at = bk_now(p->env) + ++p->retries * COPY_RETRY_DELAY;
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		bk_scan_reset(p->sources[i].scan);
	copy_continue(p);
	return (true);
}

/* Handle an entry that no bookie returned. Depending on the configuration,
 * record it as lost, skip it, or fail the copy. */
static void
give_up(struct fragment_copy *p, struct read_errors *e)
{
	const struct found_copy *unsearched =
	    replica_search_first_failed(&p->search);

	if (e->status == BK_ENOMEM) {
		copy_fail(p, BK_ENOMEM);
		return;
	}
	if (unsearched != NULL && !e->may_exist && !e->refused) {
		(void)strlcpy(p->result->unsearched, unsearched->bookie,
		    sizeof(p->result->unsearched));
		e->status = BK_EUNREACHABLE;
		e->may_exist = true;
	}
	if (p->config.lose && !e->may_exist && !e->refused) {
		xcheck(bk_runs_add(&p->result->lost, p->next, p->next));
		return;
	}
	if (p->result->entry < 0) {
		/* If the only bookies that did not respond are unregistered,
		 * assume that their replicas are gone, and report BK_ENOENTRY
		 * instead of a temporary error. */
		p->result->entry = p->next;
		p->skipped = !e->may_exist && copy_is_transient(e->status) ?
		    BK_ENOENTRY :
		    e->status;
	}
	if (p->replaces || p->config.lose ||
	    ((e->unanswered || e->refused) &&
		++p->unanswered >= UNANSWERED_MAX))
		copy_fail(p, p->skipped);
}

static void
reconsider_sources(struct fragment_copy *p)
{
	for (int i = 0; i < p->quorum->ensemble_size; i++)
		if (p->sources[i].state != SOURCE_DOWN)
			p->sources[i].state = SOURCE_GOOD;
	p->reconsider_at = p->next + RECONSIDER_ENTRIES;
}

/* Return whether the bookie at this ensemble position may have entry p->next
 * together with its timestamp. The caller has already read a replica that lacks
 * the timestamp, and is looking for a better one. */
static bool
may_have_time(const struct fragment_copy *p, int position)
{
	return (p->sources[position].state == SOURCE_GOOD &&
	    !fragment_lacks(p->quorum, p->config.fragment, position, p->next));
}

/* While the source `s` is slow to return entry p->next, try `other` too. If that returns
 * the entry first, it becomes the preferred source. */
static void
speculate(struct copy_source *s, struct copy_source *other)
{
	struct fragment_copy *p = s->copy;
	struct bk_pending_read read = bk_scan_pending(s->scan);
	struct bk_peer *peer = peer_at(p, other->position);
	const struct bk_scan_result *r;

	if (read.ticket == 0 || s->state == SOURCE_DOWN)
		return;
	if (other->speculated != p->next &&
	    !bk_should_speculate(p->env, read, peer, BK_SPECULATE_AFTER))
		return;
	other->speculated = p->next;
	r = bk_scan_get(other->scan, p->next);
	if (r == NULL && bk_speculation_is_futile(p->env, read, peer)) {
		bk_scan_reset(other->scan);
		other->speculated = -1;
	} else if (r != NULL && r->status == BK_OK) {
		bk_scan_reset(s->scan);
		s->state = SOURCE_DOWN;
		other->state = SOURCE_GOOD;
		copy_continue(p);
	}
}

static bool
read_from_members(struct fragment_copy *p, struct bk_scan **from)
{
	uint64_t left = bk_quorum_write_set(p->quorum, p->next);
	struct read_errors errors = {.status = BK_ENOENTRY};

	if (p->next >= p->reconsider_at)
		reconsider_sources(p);
	for (*from = NULL; left != 0;) {
		struct copy_source *s = &p->sources[next_source(p, left)];
		const struct bk_scan_result *r;

		if (*from != NULL && !may_have_time(p, s->position))
			break;
		left &= ~(UINT64_C(1) << s->position);
		if ((r = bk_scan_get(s->scan, p->next)) == NULL) {
			if (*from != NULL || left == 0)
				return (false);
			if (p->sources[best_source(p, left, p->next)]
				.speculated != p->next)
				avoid_slow_source(p,
				    left | UINT64_C(1) << s->position);
			speculate(s,
			    &p->sources[best_source(p, left, p->next)]);
			return (false);
		}
		if (r->status != BK_OK) {
			note_error(s, r->status, &errors);
			continue;
		}
		*from = s->scan;
		s->state = r->entry->time_ms != BK_TIME_UNKNOWN ?
		    SOURCE_GOOD :
		    SOURCE_NO_TIME;
		if (s->state == SOURCE_GOOD)
			break;
	}
	if (*from == NULL) {
		if (errors.may_exist && schedule_retry(p))
			return (false);
		if (copy_search(p))
			return (false);
		give_up(p, &errors);
		return (true);
	}
	/* Reset the retry count after this successful read. Do not reset it if
	 * the copy has already skipped an unreadable entry: more such entries
	 * are likely, and each would cost a full series of retries. */
	if (p->skipped == BK_OK)
		p->retries = 0;
	p->unanswered = 0;
	return (true);
}

/* Once the members have failed, the copies that the search found come first. A member
 * would need a request for each entry that it lacks. */
bool
copy_read(struct fragment_copy *p, struct bk_scan **from)
{
	return (copy_read_unlisted(p, from) &&
	    (*from != NULL || read_from_members(p, from)));
}

static void
assess_source(struct copy_source *s)
{
	const struct fragment_copy_config *c = &s->copy->config;
	const struct member_check *m = &c->fragment->members[s->position];
	const struct bk_candidates *candidates = &c->c->candidates;
	const char *id = source_id(s->copy, s->position);

	if (m->fault == FAULT_LOST ? !candidates->known(candidates->arg, id) :
				     m->all && !m->is_skipped)
		s->health = SOURCE_ABSENT;
	else if (m->is_skipped || delays_lags(c->delays, id, BK_DOWNLOAD))
		s->health = SOURCE_SLOW;
}

struct bk_scan *
copy_scan_new(const struct fragment_copy *p, const char *bookie,
    int64_t (*next)(void *arg, int64_t from), void (*ready)(void *arg),
    void *arg)
{
	const struct bk_ledger_meta *m = &p->config.checked->meta;
	const struct bk_scan_config config = {
	    .c = p->config.c,
	    .ledger_id = p->config.ledger_id,
	    .digester = &p->config.ledger->digester,
	    .bookie = bookie,
	    .last = p->config.fragment->last,
	    .entry_size = bk_average_entry_size(m->length, m->last_entry),
	    .predict = next,
	    .ready = ready,
	    .arg = arg,
	};

	return (xnonnull(bk_scan_new(&config)));
}

void
copy_sources_init(struct fragment_copy *p)
{
	const struct member_check *members = p->config.fragment->members;

	/* A bookie may be retired because it is faulty, so begin with another. */
	while (p->preferred + 1 < p->quorum->ensemble_size &&
	    members[p->preferred].fault == FAULT_LOST)
		p->preferred++;
	for (int i = 0; i < p->quorum->ensemble_size; i++) {
		struct copy_source *s = &p->sources[i];

		s->copy = p;
		s->position = i;
		s->speculated = -1;
		s->held = (struct held_entries){.c = p->config.c,
		    .ledger_id = p->config.ledger_id,
		    .quorum = p->quorum,
		    .bookie = source_id(p, i)};
		assess_source(s);
		s->scan =
		    copy_scan_new(p, source_id(p, i), predict, source_ready, s);
	}
}

void
copy_sources_fini(struct fragment_copy *p)
{
	for (int i = 0; i < p->quorum->ensemble_size; i++) {
		bk_scan_free(p->sources[i].scan);
		p->sources[i].scan = NULL;
		held_entries_fini(&p->sources[i].held);
	}
	copy_search_fini(p);
}
