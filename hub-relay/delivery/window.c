/*
 * window.c - limits how many unconsumed messages a subscriber is sent.
 *
 * The sent ids usually have no gaps, so the last id and a count describe them.
 * If a filter or a limit on retained messages causes gaps, each id is tracked.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include "base/ring.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define SPARSE_FIRST 16
/* A position is logged after at most this many consumed messages. */
#define POSITION_STEP_MAX 100000

/* Return how many messages an attachment may consume beyond its stored
 * position. */
static uint32_t
unstored_limit(const struct attachment *a)
{
	return (a->window_min != 0 ? UNSTORED_ADAPTIVE_MAX :
				     MAX(UNSTORED_MAX, a->window));
}

/* Each logged position costs the bookies a sync, so the steps are large. They
 * leave enough of the limit for delivery to continue during that sync. */
bool
deliver_position_due(const struct attachment *a)
{
	return (
	    a->unlogged >= MIN(unstored_limit(a) / 10 * 7, POSITION_STEP_MAX));
}

void
deliver_adapt_window(struct attachment *a, uint64_t window)
{
	if (a->window_min == 0 && !a->individual && a->window <= UINT16_MAX)
		a->window_min = (uint16_t)a->window;
	if (a->window_min == 0)
		return;
	/* Messages that were sent cannot be recalled. */
	a->window = MAX(MAX(a->window_min, a->outstanding),
	    (uint32_t)MIN(window, BK_HUB_GROWN_WINDOW_MAX));
	attachment_unblock(a);
}

bool
window_open(const struct attachment *a)
{
	if (a->paused || a->is_halted ||
	    (a->window != 0 && a->outstanding >= a->window))
		return (false);
	if (!a->deliver->limit_waived &&
	    (a->unstored >= unstored_limit(a) ||
		(a->deliver->throttled && a->unstored != 0)))
		return (false);
	return (!client_stalled(a->client));
}

bool
attachment_is_searching(const struct attachment *a)
{
	if (a->state == ATTACHMENT_LIVE || a->state == ATTACHMENT_EVICTED ||
	    a->next > topics_at(a->deliver->topics, a->topic)->last)
		return (false);
	/* Unlike in window_open(), the limit on unstored positions does not count,
	 * because the hub lifts it by itself. */
	return (!a->paused && !a->is_halted && window_capacity(a, 1) > 0 &&
	    !client_stalled(a->client));
}

uint64_t
deliver_search_position(const struct deliver *d, uint32_t topic,
    uint32_t subscriber)
{
	const struct attachment *a =
	    attachment_table_find(d, topic, subscriber, NULL);

	return (a != NULL && attachment_is_searching(a) ? a->next : 0);
}

size_t
window_capacity(const struct attachment *a, size_t max)
{
	if (a->window == 0)
		return (max);
	if (a->outstanding >= a->window)
		return (0);
	return (a->window - a->outstanding < max ? a->window - a->outstanding :
						   max);
}

static void
push(struct sparse *s, uint64_t id)
{
	if (s->n == s->size) {
		uint64_t *ids = xnonnull(bk_ring_grow(s->ids, sizeof(*ids),
		    &s->first, &s->size, SPARSE_FIRST));

		s->ids = ids;
	}
	s->ids[(s->first + s->n++) & (s->size - 1)] = id;
}

/* Start keeping a list of the ids that were sent but not consumed. While those
 * ids are consecutive, a count describes them. Call this before messages are
 * skipped, which leaves a gap in the ids. */
static void
track_ids(struct attachment *a)
{
	uint32_t i;

	if (a->sparse != NULL || a->window == 0)
		return;
	a->sparse = xcalloc(1, sizeof(*a->sparse));
	for (i = a->outstanding; i > 0; i--)
		push(a->sparse, a->sent - i + 1);
}

void
window_sent(struct attachment *a, uint64_t id)
{
	assert(id == a->next);
	if (a->filter != NULL)
		track_ids(a);
	if (a->sparse != NULL)
		push(a->sparse, id);
	a->outstanding++;
	a->sent = id;
	a->next = id + 1;
}

void
window_jump(struct attachment *a, uint64_t id)
{
	if (a->outstanding != 0 && !a->individual)
		track_ids(a);
	attachment_skip_jobs(a, id);
	a->next = id;
}

void
window_consumed(struct attachment *a, uint64_t id)
{
	struct sparse *s = a->sparse;
	uint64_t left = a->sent > id ? a->sent - id : 0;

	if (s == NULL) {
		if (left < a->outstanding)
			a->outstanding = (uint32_t)left;
		return;
	}
	while (s->n > 0 && s->ids[s->first] <= id) {
		s->first = (s->first + 1) & (s->size - 1);
		s->n--;
	}
	a->outstanding = (uint32_t)s->n;
	if (s->n == 0 && a->filter == NULL)
		window_free(a);
}

void
window_free(struct attachment *a)
{
	if (a->sparse != NULL)
		free(a->sparse->ids);
	free(a->sparse);
	a->sparse = NULL;
}
