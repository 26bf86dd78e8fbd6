/*
 * fragment_copy.c - copies the missing replicas of a fragment.
 *
 * Each entry in flight occupies a slot, which reads the entry and then writes
 * it to the bookies that need it. Fewer slots are used when bookies are busy.
 * The buffered bytes and the copy rate are limited too.
 */
#include "bk-ledger/repair/fragment_copy.h"

#include "client/core/aimd.h"
#include "client/core/error_rank.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW 64
#define WINDOW_BYTES ((size_t)8 * 1024 * 1024)
/* Maximum number of entry ids to examine before yielding to the event loop. */
#define SCAN 65536
#define TRIES 5
#define RETRY_DELAY (200 * BK_MS)

enum slot_state { FREE, READING, WRITING };

/* The state of one entry that is being copied. */
struct slot {
	struct fragment_copy *copy;
	enum slot_state state;
	int64_t entry;
	/* Retries of this entry; reset whenever another entry is copied. */
	int tries;
	int64_t copied;
	struct bk_timer *retry_timer;

	/* While reading: the ensemble positions to try, in order. */
	int replicas[BK_ENSEMBLE_MAX];
	int nreplicas, ntried;
	uint64_t ticket;
	/* Of this entry's errors so far, the one that best explains the
	 * failure. */
	enum bk_status error;
	/* True if a registered bookie did not respond, so the entry may still
	 * exist there. */
	bool may_exist;
	bool unanswered; /* True if any bookie did not respond to a read. */

	/* The fields below are used while the entry is being written. */
	uint8_t *data;
	size_t len;
	/* Bit mask of the ensemble positions whose destination bookie has not
	 * yet acknowledged the entry. */
	uint64_t unacked;
	int npending;
	struct pending_add {
		struct slot *slot;
		int position;
		uint64_t ticket;
	} * sending; /* One per ensemble position. */
};

struct fragment_copy {
	struct fragment_copy_config config;
	fragment_copy_cb *cb;
	void *arg;
	struct bk_env *env;
	struct bk_timer *step;
	struct bk_peer **members; /* The fragment's ensemble. */
	struct bk_peer **targets; /* One per ensemble position. */
	uint64_t target_mask;     /* Bit mask of the positions to copy to. */
	/* Bit mask of the ensemble positions that get a new bookie. */
	uint64_t fresh;
	struct slot slots[WINDOW];
	int64_t next;
	size_t bytes; /* Total size of the entries held in memory. */
	size_t busy;  /* Number of entries being copied now. */
	/* Adaptive limit on how many entries are copied at once. */
	struct bk_aimd limit;
	/* Earliest time at which the rate limit lets the next entry be
	 * copied. */
	int64_t pace;
	enum bk_status failure;
	/* The read error of result.entry, if a best-effort copy skipped it. */
	enum bk_status skipped;
	/* Number of unanswered entries since an entry was last copied. */
	int unanswered;
	bool completed;
	struct fragment_copy_result result;
};

static void read_next(struct slot *s);
static void write_all(struct slot *s);

static void
schedule_step(struct fragment_copy *p)
{
	p->env->ops->timer_set(p->step, 0);
}

static void
fail(struct fragment_copy *p, enum bk_status status)
{
	if (p->failure == BK_OK)
		p->failure = status;
	schedule_step(p);
}

static void
slot_done(struct slot *s)
{
	s->copy->bytes -= s->len;
	free(s->data);
	s->data = NULL;
	s->len = 0;
	s->state = FREE;
	s->copy->busy--;
	schedule_step(s->copy);
}

/* Return whether the entry must be copied to the bookie at this ensemble
 * position. A replacement bookie needs every entry whose write set includes the
 * position. */
static bool
needs(const struct fragment_copy *p, int position, int64_t entry)
{
	const struct bk_quorum *q = &p->config.checked->quorum;

	if ((p->target_mask >> position & 1) == 0)
		return (false);
	if ((p->fresh >> position & 1) != 0)
		return ((bk_quorum_write_set(q, entry) >> position & 1) != 0);
	return (fragment_lacks(q, p->config.fragment, position, entry));
}

/* The functions below retry a read or write after a transient error. */

static bool
is_transient(enum bk_status status)
{
	return (status == BK_ETOOMANY || status == BK_EUNREACHABLE ||
	    status == BK_ETIMEOUT);
}

static void
retry(void *arg)
{
	struct slot *s = arg;

	if (s->state == READING)
		read_next(s);
	else
		write_all(s);
}

static bool
schedule_retry(struct slot *s)
{
	struct fragment_copy *p = s->copy;
	struct bk_env *env = p->env;
	bool busy;

	if (s->copied != p->result.copied)
		s->tries = 0;
	s->copied = p->result.copied;
	busy = s->error == BK_ETOOMANY;
	if (p->failure != BK_OK ||
	    ++s->tries > (busy ? BK_AIMD_RETRIES : TRIES))
		return (false);
	if (s->retry_timer == NULL)
		s->retry_timer = env->ops->timer_new(env, retry, s);
	if (s->retry_timer == NULL)
		return (false);
	env->ops->timer_set(s->retry_timer,
	    busy ? bk_aimd_backoff(s->tries) : s->tries * RETRY_DELAY);
	return (true);
}

/* The functions below write an entry to the target bookies. */

static void
written(struct slot *s)
{
	struct fragment_copy *p = s->copy;

	p->result.copied++;
	p->unanswered = 0;
	p->result.bytes += (int64_t)s->len;
	bk_aimd_increase(&p->limit);
	slot_done(s);
}

/* Schedule one retry for all failed writes of this entry. If no retry is
 * possible, fail the whole copy. */
static void
write_failed(struct slot *s)
{
	struct fragment_copy *p = s->copy;

	if (is_transient(s->error) && schedule_retry(s))
		return;
	p->result.target = p->config.targets[__builtin_ctzll(s->unacked)];
	fail(p, s->error);
	slot_done(s);
}

static void
on_add_response(void *arg, const struct bk_response *resp)
{
	struct pending_add *to = arg;
	struct slot *s = to->slot;

	to->ticket = 0;
	s->npending--;
	if (resp->status == BK_ETOOMANY)
		bk_aimd_decrease(&s->copy->limit);
	if (resp->status == BK_OK)
		s->unacked &= ~(UINT64_C(1) << to->position);
	else if (is_transient(s->error))
		s->error = resp->status;
	if (s->npending > 0)
		return;
	if (s->unacked == 0)
		written(s);
	else
		write_failed(s);
}

static void
write_to(struct slot *s, int position)
{
	struct fragment_copy *p = s->copy;
	struct pending_add *to = &s->sending[position];
	const struct bk_ledger_keys *ledger = p->config.ledger;
	struct bk_request req = {
	    .op = BK_OP_ADD,
	    .version = (uint8_t)p->config.c->wire_version,
	    .flags = BK_REQ_RECOVERY | BK_REQ_KEY,
	    .ledger_id = p->config.ledger_id,
	    .entry_id = s->entry,
	    .master_key = {ledger->key, sizeof(ledger->key)},
	    .body = {s->data, s->len},
	};

	/* When restoring an entry to its original bookie, use high priority.
	 * That bookie may be read-only, and would then reject a normal add. */
	if (p->targets[position] == p->members[position] &&
	    !p->config.best_effort)
		req.flags |= BK_REQ_HIGH_PRIORITY;
	to->slot = s;
	to->position = position;
	to->ticket = p->env->ops->send(p->env, p->targets[position], &req,
	    p->config.c->request_timeout, on_add_response, to);
	if (to->ticket != 0)
		s->npending++;
}

/* Send the entry to every destination bookie that has not acknowledged it
 * yet. */
static void
write_all(struct slot *s)
{
	int e = s->copy->config.checked->quorum.ensemble_size, i;

	s->state = WRITING;
	s->error = BK_EUNREACHABLE;
	s->npending = 0;
	for (i = 0; i < e; i++)
		if ((s->unacked >> i & 1) != 0)
			write_to(s, i);
	if (s->npending == 0)
		write_failed(s);
}

/* The functions below read an entry from an intact replica. */

static void
read_failed(struct slot *s)
{
	struct fragment_copy *p = s->copy;

	if (s->may_exist && schedule_retry(s)) {
		s->ntried = 0;
		s->may_exist = false;
		return;
	}
	if (p->config.lose && !s->may_exist) {
		if (bk_runs_add(&p->result.lost, s->entry, s->entry) != 0)
			fail(p, BK_ENOMEM);
	} else if (p->config.best_effort) {
		if (p->result.entry < 0 || s->entry < p->result.entry) {
			p->result.entry = s->entry;
			p->skipped = s->error;
		}
		/* Stop if bookies keep failing to respond, because each
		 * further entry could wait for a timeout. */
		if (s->unanswered && ++p->unanswered >= WINDOW)
			fail(p, p->skipped);
	} else {
		/* If the only bookies that did not respond are no longer
		 * registered, report the entry as missing instead of
		 * unreachable. */
		if (!s->may_exist && is_transient(s->error))
			s->error = BK_ENOENTRY;
		/* Choose the unreadable entry to report. Prefer the lowest one,
		 * but only if its error is of the same kind (transient or
		 * permanent) as the error that the copy reports, p->failure. */
		if (p->result.entry < 0 ||
		    (s->entry < p->result.entry &&
			is_transient(s->error) == is_transient(p->failure)))
			p->result.entry = s->entry;
		fail(p, s->error);
	}
	slot_done(s);
}

static void
begin_writing(struct slot *s, struct bk_bytes entry)
{
	struct fragment_copy *p = s->copy;
	int e = p->config.checked->quorum.ensemble_size, i;

	if ((s->data = malloc(entry.len)) == NULL) {
		fail(p, BK_ENOMEM);
		slot_done(s);
		return;
	}
	memcpy(s->data, entry.data, entry.len);
	s->len = entry.len;
	p->bytes += entry.len;
	s->tries = 0;
	s->unacked = 0;
	for (i = 0; i < e; i++)
		if (needs(p, i, s->entry))
			s->unacked |= UINT64_C(1) << i;
	if (p->config.rate > 0)
		p->pace += (int64_t)((double)entry.len *
		    (double)__builtin_popcountll(s->unacked) *
		    (double)BK_SECOND / (double)p->config.rate);
	write_all(s);
}

static void
note_failure(struct slot *s, int position, enum bk_status status)
{
	const struct fragment_copy *p = s->copy;
	const struct bk_candidates *candidates = &p->config.c->candidates;
	const char *id = p->config.checked->meta
			     .fragments[p->config.fragment->fragment_index]
			     .bookies[position];

	s->error = bk_error_most_informative(s->error, status);
	if (status == BK_ETOOMANY)
		bk_aimd_decrease(&s->copy->limit);
	if (is_transient(status))
		s->unanswered = true;
	if (is_transient(status) && candidates->known(candidates->arg, id))
		s->may_exist = true;
}

static void
on_read_response(void *arg, const struct bk_response *resp)
{
	struct slot *s = arg;
	struct fragment_copy *p = s->copy;
	enum bk_status status = resp->status;
	struct bk_entry_header h;
	struct bk_bytes payload;

	s->ticket = 0;
	if (status == BK_OK)
		status = bk_entry_verify(&p->config.ledger->digester,
		    resp->body, p->config.ledger_id, s->entry, &h, &payload);
	if (status == BK_OK) {
		begin_writing(s, resp->body);
		return;
	}
	note_failure(s, s->replicas[s->ntried - 1], status);
	read_next(s);
}

static void
read_next(struct slot *s)
{
	struct fragment_copy *p = s->copy;
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)p->config.c->wire_version,
	    .ledger_id = p->config.ledger_id,
	    .entry_id = s->entry,
	};

	s->ticket = 0;
	while (s->ticket == 0 && s->ntried < s->nreplicas) {
		int position = s->replicas[s->ntried++];

		if (p->members[position] != NULL)
			s->ticket = p->env->ops->send(p->env,
			    p->members[position], &req,
			    p->config.c->request_timeout, on_read_response, s);
		if (s->ticket == 0)
			note_failure(s, position, BK_EUNREACHABLE);
	}
	if (s->ticket == 0)
		read_failed(s);
}

/* Choose the order in which to try the bookies that should have the entry.
 * Healthy bookies come first, then unresponsive or lost ones. Bookies whose
 * replica is known to be missing or corrupt come last. */
static void
choose_replicas(struct slot *s)
{
	const struct fragment_copy *p = s->copy;
	const struct bk_quorum *q = &p->config.checked->quorum;
	const struct fragment *f = p->config.fragment;
	int i, rank, position;

	s->nreplicas = s->ntried = 0;
	for (rank = 0; rank < 3; rank++) {
		for (i = 0; i < q->write_quorum; i++) {
			bool lacks;
			int is;

			position = bk_quorum_position(q, s->entry, i);
			lacks = fragment_lacks(q, f, position, s->entry);
			is = !lacks ? 0 :
			    f->members[position].fault >= FAULT_UNRESPONSIVE ?
				      1 :
				      2;
			if (is == rank)
				s->replicas[s->nreplicas++] = position;
		}
	}
}

static void
begin_entry(struct fragment_copy *p, int64_t entry)
{
	struct slot *s = p->slots;

	assert(p->busy < WINDOW);
	while (s->state != FREE)
		s++;
	s->state = READING;
	s->entry = entry;
	s->tries = 0;
	s->error = BK_ENOENTRY;
	s->may_exist = s->unanswered = false;
	p->busy++;
	choose_replicas(s);
	read_next(s);
}

/* Return the next entry that must be copied, or -1 if there is none among the
 * next SCAN entries. */
static int64_t
next_needed(struct fragment_copy *p)
{
	const struct check_result *c = p->config.checked;
	int64_t end = p->next + SCAN;
	uint64_t left;

	for (; p->next <= p->config.fragment->last && p->next < end;
	     p->next++) {
		left =
		    bk_quorum_write_set(&c->quorum, p->next) & p->target_mask;
		for (; left != 0; left &= left - 1)
			if (needs(p, __builtin_ctzll(left), p->next) &&
			    !bk_runs_contain(&c->lost, p->next))
				return (p->next++);
	}
	return (-1);
}

static bool
may_begin(const struct fragment_copy *p)
{
	return (p->failure == BK_OK && p->busy < p->limit.now &&
	    (p->bytes < WINDOW_BYTES || p->busy == 0) &&
	    p->next <= p->config.fragment->last);
}

static void
step(void *arg)
{
	struct fragment_copy *p = arg;
	int64_t now = bk_now(p->env), entry;

	while (may_begin(p)) {
		if (p->config.rate > 0 && now < p->pace) {
			p->env->ops->timer_set(p->step, p->pace - now);
			return;
		}
		if (p->pace < now)
			p->pace = now;
		if ((entry = next_needed(p)) >= 0) {
			begin_entry(p, entry);
			continue;
		}
		if (p->next <= p->config.fragment->last) {
			schedule_step(p);
			return;
		}
	}
	if (p->busy > 0 || p->completed)
		return;
	p->completed = true;
	p->cb(p->arg, p->failure != BK_OK ? p->failure : p->skipped,
	    &p->result);
}

static struct bk_peer *
peer_of(struct fragment_copy *p, const char *id)
{
	return (p->env->ops->peer(p->env, id));
}

static int
make_peers(struct fragment_copy *p)
{
	const struct check_result *c = p->config.checked;
	size_t e = (size_t)c->quorum.ensemble_size, i, k;

	p->members = calloc(e, sizeof(struct bk_peer *));
	p->targets = calloc(e, sizeof(struct bk_peer *));
	if (p->members == NULL || p->targets == NULL)
		return (-1);
	for (i = 0; i < e; i++) {
		p->members[i] = peer_of(p,
		    c->meta.fragments[p->config.fragment->fragment_index]
			.bookies[i]);
		if (p->config.targets[i] == NULL)
			continue;
		p->targets[i] = peer_of(p, p->config.targets[i]);
		if (p->targets[i] == NULL)
			return (-1);
		p->target_mask |= UINT64_C(1) << i;
		if (p->targets[i] != p->members[i])
			p->fresh |= UINT64_C(1) << i;
	}
	for (k = 0; k < WINDOW; k++) {
		p->slots[k].copy = p;
		p->slots[k].sending = calloc(e, sizeof(struct pending_add));
		if (p->slots[k].sending == NULL)
			return (-1);
	}
	return (0);
}

struct fragment_copy *
fragment_copy_new(const struct fragment_copy_config *config,
    fragment_copy_cb *cb, void *arg)
{
	struct fragment_copy *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return (NULL);
	p->config = *config;
	p->cb = cb;
	p->arg = arg;
	p->env = config->c->env;
	p->next = config->fragment->first;
	p->result.entry = -1;
	p->limit = (struct bk_aimd){WINDOW, WINDOW};
	p->step = p->env->ops->timer_new(p->env, step, p);
	if (p->step == NULL || make_peers(p) != 0) {
		fragment_copy_free(p);
		return (NULL);
	}
	schedule_step(p);
	return (p);
}

static void
slot_free(struct fragment_copy *p, struct slot *s)
{
	int e = p->config.checked->quorum.ensemble_size, i;

	if (s->ticket != 0)
		p->env->ops->cancel(p->env, s->ticket);
	for (i = 0; s->sending != NULL && i < e; i++)
		if (s->sending[i].ticket != 0)
			p->env->ops->cancel(p->env, s->sending[i].ticket);
	if (s->retry_timer != NULL)
		p->env->ops->timer_free(s->retry_timer);
	free(s->sending);
	free(s->data);
}

void
fragment_copy_free(struct fragment_copy *p)
{
	size_t i;

	if (p == NULL)
		return;
	for (i = 0; i < WINDOW; i++)
		slot_free(p, &p->slots[i]);
	if (p->step != NULL)
		p->env->ops->timer_free(p->step);
	bk_runs_fini(&p->result.lost);
	free(p->members);
	free(p->targets);
	free(p);
}

const struct fragment_copy_result *
fragment_copy_progress(const struct fragment_copy *p, int64_t *next)
{
	*next = p->next;
	return (&p->result);
}
