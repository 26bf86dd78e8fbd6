/* worker.c - connects the session and the destination of --shared to their holder. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/xalloc.h"
#include "client/worker/holder.h"

#include <stdlib.h>

/* Messages in a pipe cannot be returned to the hub, so several are written at
 * once only if the reader is fast. The limit on unread messages (`capacity`)
 * grows by 1 for every PROMPT_STEP messages that were read within PROMPT
 * nanoseconds. It is halved when a message takes longer. */
#define PROMPT (20 * BK_MS)
#define PROMPT_STEP 16

struct worker {
	struct session *session;
	uint32_t capacity;
	/* Score from which `capacity` is computed. It grows as the consumer
	 * reads messages quickly, and is halved after a slow read. */
	uint32_t prompt;
	/* The messages that were read but are not acknowledged. They do not count
	 * against an adaptive capacity. */
	uint32_t read;
	/* The topic of the message that was last passed to the destination.
	 * No more messages are passed while that topic is
	 * paused. */
	struct topic *last;
};

static struct bk_holder_limits
limits(void *owner)
{
	const struct worker *w = owner;
	const struct session *s = w->session;
	const struct destination *d = s->destination;
	struct destination_limits l = {.wanted = UINT32_MAX};
	uint32_t taken = bk_holder_count(s->holder);
	uint32_t capacity = w->capacity + w->read;
	uint32_t window = s->o->command != NULL ? s->o->prefs.window : capacity;

	if (d->ops->limits != NULL)
		l = d->ops->limits(d);
	if (s->left >= 0 && s->left < (int64_t)window - taken)
		window = (uint32_t)s->left + taken;
	return ((struct bk_holder_limits){.window = window,
	    .capacity = capacity,
	    .wanted = l.wanted,
	    .choice = l.choice,
	    .is_paused = s->left == 0 || l.exclusive || l.paused ||
		(w->last != NULL && w->last->base.is_paused),
	    .is_ending = s->ending});
}

static void
out_of_memory(void *owner)
{
	session_out_of_memory(((struct worker *)owner)->session);
}

/* The destination may not get the message, for example if it cannot be decrypted. */
static bool
take(void *topic, const struct bk_hub_response *delivery)
{
	struct topic *t = topic;
	struct worker *w = t->session->worker;
	uint64_t before = t->session->taken;

	if (w->last != NULL)
		w->last->worker_refs--;
	t->worker_refs++;
	w->last = t;
	(void)receive_message(t, delivery);
	return (t->session->taken != before);
}

static struct bk_hub_sub *
sub_of(const void *topic)
{
	return (((const struct topic *)topic)->base.sub);
}

static unsigned *
references_of(void *topic)
{
	return (&((struct topic *)topic)->worker_refs);
}

bool
worker_receive(void *arg, const struct bk_hub_response *delivery)
{
	struct topic *t = arg;

	bk_holder_receive(t->session->holder, t, delivery);
	return (true);
}

bool
worker_holds(const struct topic *t, uint64_t id)
{
	return (bk_holder_has(t->session->holder, t, id));
}

int
worker_holding(void *arg, struct bk_buf *list)
{
	struct topic *t = arg;

	return (bk_holder_list(t->session->holder, t, list));
}

void
worker_kept(void *arg, struct bk_bytes ids)
{
	struct topic *t = arg;

	/* A seek may have brought the skipped jobs back. */
	bk_id_set_fini(&t->skipped);
	bk_holder_keep(t->session->holder, t, ids);
}

void
worker_conclude(struct topic *t, const struct bk_hub_outcome *o)
{
	struct session *s = t->session;

	/* Only a finished message counts towards --count. */
	s->left += s->left >= 0 && o->kind != BK_OUTCOME_DONE;
	bk_holder_conclude(s->holder, t, o);
	if (s->left == 0 && bk_holder_count(s->holder) == 0)
		session_end(s, 0);
}

/* Lower the capacity if the consumer was slow to read a message from the pipe, and raise
 * it gradually otherwise. */
static void
adapt_capacity(struct worker *w, int64_t elapsed)
{
	uint32_t unread = bk_holder_count(w->session->holder) - w->read;

	if (elapsed > PROMPT)
		w->prompt /= 2;
	else if (unread > w->capacity / 2 && w->capacity < WORKER_WINDOW)
		w->prompt++;
	w->capacity = 1 + w->prompt / PROMPT_STEP;
}

void
worker_note_read(struct topic *t, uint64_t first_id, size_t n)
{
	struct session *s = t->session;
	int64_t elapsed;

	if (!s->o->adaptive)
		return;
	elapsed = bk_holder_age(s->holder, t, first_id);
	for (; n > 0; n--, s->worker->read++)
		adapt_capacity(s->worker, elapsed);
	bk_holder_wake(s->holder);
}

void
worker_acknowledge(struct topic *t, uint64_t id, size_t n)
{
	if (t->session->o->adaptive)
		t->session->worker->read -= (uint32_t)n;
	bk_holder_acknowledge(t->session->holder, t, id);
}

void
worker_finish(struct worker *w)
{
	bk_holder_update(w->session->holder);
}

void
worker_start(struct session *s)
{
	static const struct bk_holder_ops ops = {limits, out_of_memory, take,
	    sub_of, references_of};
	struct worker *w = xcalloc(1, sizeof(*w));

	w->session = s;
	w->capacity =
	    s->o->command != NULL ? (uint32_t)s->o->jobs : s->o->prefs.window;
	s->worker = w;
	s->holder =
	    xnonnull(bk_holder_new(s->hubs->loop, s->hubs->hub, &ops, w));
	bk_holder_set_order(s->holder, bk_buf_content(&s->o->order));
}

void
worker_free(struct worker *w)
{
	if (w != NULL)
		bk_holder_free(w->session->holder);
	free(w);
}
