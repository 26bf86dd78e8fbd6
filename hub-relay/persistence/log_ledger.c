/*
 * log_ledger.c - creates, rolls over and closes the ledgers of a log.
 *
 * The next ledger is prepared when the current one is three quarters full, or
 * on request: it is created and then added to the shard's node. Until it is
 * ready, entries go to the current ledger, even beyond the size limit. The
 * switch waits until all sent entries are stored, so that a ledger never has an
 * entry while an earlier ledger can still lose one.
 */
#include "hub-relay/persistence/log_impl.h"

#include "base/array.h"
#include "base/xalloc.h"
#include "env/log_ratelimit.h"
#include "hub-relay/persistence/ledger.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define CREATE_RETRY_DELAY (1 * BK_SECOND)
/* Maximum number of ledgers that a hub creates at the same time. Each creation
 * needs a fiber, and thousands of shards can get their first message together. */
#define CREATING_MAX BK_SHARDS

static void create_queued(struct log_load *load);

static void
ledger_free(struct log_ledger *g)
{
	bk_writer_free(g->writer);
	free(g);
}

/* Callbacks of the ledger writers. Only the current ledger has entries in
 * flight. */

static void
on_acked(void *arg, int64_t last_entry)
{
	struct log_ledger *g = arg;
	const struct cached_entry *oldest = STAILQ_FIRST(&g->log->sent);

	if (g != g->log->current)
		return;
	/* The shard's node lists the ledger, and no earlier one awaits a response. */
	assert(g->number != 0);
	assert(oldest == NULL || oldest->entry.pos.ledger == g->number);
	log_acked(g->log, last_entry);
}

static void
on_writer_ready(void *arg)
{
	struct log_ledger *g = arg;

	log_wake(g->log);
}

static void
on_writer_failed(void *arg, enum bk_status status)
{
	struct log_ledger *g = arg;

	/* The writer reports BK_EFENCED both if the shard's next owner fenced
	 * the ledger and if an operator's tool did. Callers of the log take
	 * BK_EFENCED as proof that the shard has a new owner, so report
	 * BK_ECLOSED instead. */
	if (g->state != LEDGER_CLOSING)
		log_fail(g->log, status == BK_EFENCED ? BK_ECLOSED : status);
}

static void
on_close_requested(void *arg)
{
	struct log_ledger *g = arg;

	g->must_close = true;
	log_wake(g->log);
}

static const struct bk_writer_events events = {
    .acked = on_acked,
    .writable = on_writer_ready,
    .failed = on_writer_failed,
    .close_requested = on_close_requested,
};

/* Functions that create a ledger. */

static bool
is_rolling(const struct log *l)
{
	return (l->rolled != NULL && !l->roll_ended);
}

/* If log_roll() is waiting, schedule its callback. */
static void
end_roll(struct log *l, enum bk_status status)
{
	if (!is_rolling(l))
		return;
	l->roll_ended = true;
	l->roll_status = status;
	log_wake(l);
}

/* Handle a failure to create the next ledger. Normally the creation is retried
 * later. The log fails only if another hub owns the shard, or if an entry is
 * waiting and there is no current ledger. */
static void
create_failed(struct log *l, enum bk_status status)
{
	struct log_ledger *g = l->next;

	assert(status != BK_OK && g != NULL);
	l->next = NULL;
	ledger_free(g);
	l->uses_reserve = false;
	end_roll(l, status);
	l->create_after = bk_now(l->client->env) + CREATE_RETRY_DELAY;
	if (status == BK_EFENCED ||
	    (l->current == NULL && !STAILQ_EMPTY(&l->waiting)))
		log_fail(l, status);
	else
		log_wake(l);
}

static bool
append_to_node(void *arg, struct bk_shard *s)
{
	struct log_ledger *g = arg;
	struct bk_shard_ledger *grown;

	grown = xreallocarray(s->ledgers, s->nledgers + 1, sizeof(*grown));
	s->ledgers = grown;
	g->number = s->next++;
	grown[s->nledgers++] = (struct bk_shard_ledger){.first = g->number,
	    .last = g->number,
	    .ledger_id = bk_writer_ledger(g->writer)};
	return (true);
}

/* Create the ledger l->next, and add it to the shard's node. */
static void
create_next(void *arg)
{
	/* One rate limit for the warning below, shared by all shards. */
	static struct bk_log_ratelimit unresponsive;
	struct log *l = arg;
	struct log_ledger *g = l->next;
	enum bk_status status =
	    ledger_create(g->client, l->claim, 0, &events, g, &g->writer);

	if (status == BK_ENOTENOUGH && l->client->unresponsive)
		bk_log_ratelimited(&unresponsive, bk_now(l->client->env),
		    BK_LOG_WARNING,
		    "cannot create a ledger: the chosen bookies are overloaded "
		    "or do not respond; run 'bk-ledger status'");
	if (status == BK_OK)
		status = claim_update(l->claim, append_to_node, g);
	assert(l->load->ncreating > 0);
	l->load->ncreating--;
	create_queued(l->load);
	if (bk_fiber_cancelled())
		return;
	assert(l->next == g && g->state == LEDGER_CREATING);
	if (status != BK_OK) {
		create_failed(l, status);
		return;
	}
	g->state = LEDGER_READY;
	log_wake(l);
}

static void
create_queued(struct log_load *load)
{
	struct log *l;

	while (load->ncreating < CREATING_MAX &&
	    (l = TAILQ_FIRST(&load->uncreated)) != NULL) {
		TAILQ_REMOVE(&load->uncreated, l, uncreated);
		l->next->state = LEDGER_CREATING;
		if (bk_fiber_start(log_env(l), &l->creator, create_next, l) ==
		    BK_OK)
			load->ncreating++;
		else
			create_failed(l, BK_ENOMEM);
	}
}

static void
create(struct log *l)
{
	struct log_ledger *g = xcalloc(1, sizeof(*g));

	assert(l->next == NULL);
	g->log = l;
	g->client = is_rolling(l) ? l->roll_client : l->client;
	l->next = g;
	TAILQ_INSERT_TAIL(&l->load->uncreated, l, uncreated);
	create_queued(l->load);
}

/* Functions that close a ledger. */

static void
on_closed(void *arg, enum bk_status status)
{
	struct log_ledger *g = arg;
	struct log *l = g->log;

	/* A failed close is harmless: all entries are stored, and a replay
	 * recovers the ledger. */
	(void)status;
	LIST_REMOVE(g, link);
	ledger_free(g);
	if (l->closed != NULL)
		log_wake(l);
}

static void
begin_close(struct log *l, struct log_ledger *g)
{
	assert(g->writer != NULL && g->state != LEDGER_CLOSING);
	g->state = LEDGER_CLOSING;
	LIST_INSERT_HEAD(&l->closing, g, link);
	bk_writer_close(g->writer, on_closed, g);
}

void
log_ledgers_close(struct log *l)
{
	if (l->current != NULL)
		begin_close(l, l->current);
	l->current = NULL;
	if (l->next != NULL && l->next->state == LEDGER_READY) {
		begin_close(l, l->next);
		l->next = NULL;
	}
}

bool
log_ledgers_open(const struct log *l)
{
	return (
	    l->current != NULL || l->next != NULL || !LIST_EMPTY(&l->closing));
}

void
log_ledgers_free(struct log *l)
{
	struct log_ledger *g;

	bk_fiber_cancel(&l->creator);
	if (l->next != NULL && l->next->state == LEDGER_QUEUED)
		TAILQ_REMOVE(&l->load->uncreated, l, uncreated);
	if (l->next != NULL)
		ledger_free(l->next);
	if (l->current != NULL)
		ledger_free(l->current);
	while ((g = LIST_FIRST(&l->closing)) != NULL) {
		LIST_REMOVE(g, link);
		ledger_free(g);
	}
}

/* Functions that check whether bookies accept writes. */

/* Return true if a bookie of the ledger's ensemble is registered as read-only.
 * A bookie that is not registered at all is ignored, because it may only be
 * restarting. */
static bool
has_readonly(const struct log_ledger *g, const char *const *writable, size_t n)
{
	const struct bk_candidates *c = &g->log->client->candidates;
	const struct bk_ledger_meta *m = bk_writer_meta(g->writer, NULL);
	char *const *members = m->fragments[m->nfragments - 1].bookies;

	for (int i = 0; i < m->ensemble_size; i++)
		if (c->known(c->arg, members[i]) &&
		    !bk_is_among(members[i], writable, n))
			return (true);
	return (false);
}

bool
log_is_writable(const struct log *l)
{
	const struct bk_client *c = l->client;
	const char *ids[BK_ENSEMBLE_MAX];
	size_t n =
	    c->candidates.writable(c->candidates.arg, ids, BK_ENSEMBLE_MAX);

	if (l->uses_reserve)
		return (false);
	if (l->current == NULL)
		return (
		    l->next != NULL || n >= (size_t)ledger_bookies_needed(c));
	return (
	    n >= (size_t)c->ack_quorum || !has_readonly(l->current, ids, n));
}

/* Functions that choose the ledger for the next entry. */

bool
log_roll_is_requested(const struct log *l)
{
	return (is_rolling(l) ||
	    (l->current != NULL && l->current->must_close) ||
	    (l->next != NULL && l->next->must_close));
}

/* Return true if there is no current ledger, if the current ledger has at least
 * `size` bytes, or if a rollover was requested. */
static bool
needs_rollover(const struct log *l, size_t size)
{
	return (l->current == NULL || l->current->bytes >= size ||
	    log_roll_is_requested(l));
}

struct log_ledger *
log_ledger(struct log *l)
{
	if (l->next == NULL && needs_rollover(l, l->ledger_size / 4 * 3) &&
	    bk_now(l->client->env) >= l->create_after)
		create(l);
	if (l->next == NULL || l->next->state != LEDGER_READY ||
	    !needs_rollover(l, l->ledger_size))
		return (l->current);
	if (l->nsent > 0)
		return (NULL);
	/* A ledger is closed only when all its entries are acknowledged. */
	assert(STAILQ_EMPTY(&l->sent));
	if (l->current != NULL)
		begin_close(l, l->current);
	l->current = l->next;
	l->next = NULL;
	end_roll(l, BK_OK);
	if (l->current->must_close)
		log_wake(l);
	return (l->current);
}

bool
log_roll(struct log *l, struct bk_client *c, bk_done_cb *cb, void *arg)
{
	if ((l->next != NULL && l->next->state != LEDGER_READY) ||
	    bk_now(l->client->env) < l->create_after)
		return (false);
	if (c->high_priority)
		log_ledgers_close(l);
	l->uses_reserve = c->high_priority;
	l->roll_client = c;
	l->rolled = cb;
	l->rolled_arg = arg;
	log_wake(l);
	return (true);
}

bool
log_uses_reserve(const struct log *l)
{
	return (l->uses_reserve);
}

void
log_end_reserve(struct log *l)
{
	if (!l->uses_reserve)
		return;
	l->uses_reserve = false;
	if (l->stored < l->tickets)
		log_fail(l, BK_ENOTENOUGH);
	else
		log_ledgers_close(l);
}

int64_t
log_open_length(const struct log *l, uint32_t number)
{
	return (l->current != NULL && l->current->number == number ?
		(int64_t)l->current->bytes :
		-1);
}

bool
log_has_ledger(const struct log *l)
{
	return (l->current != NULL);
}
