/*
 * worker.c - the flow control and acknowledgements of --shared.
 *
 * The destination gets at most `capacity` unacknowledged
 * messages of all topics together. Each hub may assign that many messages (its
 * credit), so with several hubs more can arrive. An excess message is queued
 * for up to QUEUED_MAX nanoseconds, and is then returned to its hub for other
 * workers. Delivery from that hub is suspended until the destination has
 * capacity again. Suspended hubs are resumed in turn, so that none starves.
 */
#include "hub-sub/subscribe/session_impl.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_table.h"

#include <assert.h>
#include <stdlib.h>

#define QUEUED_MAX (500 * BK_MS)
/* A worker that is overloaded suspends delivery from hubs, and later resumes
 * the hubs one at a time. It waits this long between two hubs. */
#define RESUME_PAUSE (10 * BK_MS)
/* Messages in a pipe cannot be returned to the hub, so several are written at
 * once only if the reader is fast. The limit on unread messages (`capacity`)
 * grows by 1 for every PROMPT_STEP messages that were read within PROMPT
 * nanoseconds. It is halved when a message takes longer. */
#define PROMPT (20 * BK_MS)
#define PROMPT_STEP 16

/* A message that is assigned to this worker. */
struct item {
	TAILQ_ENTRY(item) next;
	struct items *list;
	struct topic *topic;
	uint64_t id;
	/* The subscription's attachment number when the hub assigned the
	 * message. The number changes each time hub-sub resubscribes. */
	uint32_t attachment;
	int64_t since;       /* when the item was added to `list` */
	struct bk_buf frame; /* the encoded delivery of a queued message */
};
TAILQ_HEAD(items, item);

struct worker {
	struct session *session;
	/* Hash table of all messages assigned to this worker, keyed by topic
	 * and id. */
	struct bk_hub_table table;
	/* Messages not yet passed to the destination. */
	struct items queued;
	/* Messages that the destination has received but not yet
	 * acknowledged. */
	struct items taken;
	uint32_t ntaken, capacity;
	/* Score from which `capacity` is computed. It grows as the consumer
	 * reads messages quickly, and is halved after a slow read. */
	uint32_t prompt;
	/* the earliest time to resume delivery from the next suspended hub */
	int64_t resume_at;
	/* The topic of the message that was last passed to the destination.
	 * No more messages are passed while that topic is
	 * paused. */
	struct topic *last;
	/* The values that the hubs were given last. */
	uint32_t credit;
	struct bk_hub_choice choice;
};

/* The functions below track the messages that are assigned to this worker, each
 * in a struct item. */

static uint64_t
hash_of(const struct topic *t, uint64_t id)
{
	uint64_t hash = (id + ((uint64_t)(uintptr_t)t << 16)) *
	    UINT64_C(0x9e3779b97f4a7c15);

	return ((hash ^ hash >> 32) | UINT64_C(1) << 63);
}

static struct bk_hub_slot *
slot_of(const struct worker *w, const struct topic *t, uint64_t id)
{
	struct bk_hub_slot *slot = NULL;

	while ((slot = bk_hub_table_find(&w->table, hash_of(t, id), slot)) !=
	    NULL) {
		const struct item *i = slot->item;

		if (i->topic == t && i->id == id)
			break;
	}
	return (slot);
}

static void
set_list(struct worker *w, struct item *i, struct items *list)
{
	assert(w->ntaken > 0 || i->list != &w->taken);
	if (i->list != NULL)
		TAILQ_REMOVE(i->list, i, next);
	if (list != NULL)
		TAILQ_INSERT_TAIL(list, i, next);
	w->ntaken += list == &w->taken;
	w->ntaken -= i->list == &w->taken;
	i->list = list;
	i->since = bk_clock_coarse();
}

/* Record that the hub has assigned a message to this worker. Return the new
 * item, or NULL if the message is already recorded or memory runs out. */
static struct item *
item_new(struct worker *w, struct topic *t, uint64_t id, struct items *list)
{
	struct bk_hub_slot *slot = slot_of(w, t, id);
	uint32_t attachment = bk_hub_attachment(t->sub).number;
	struct item *i;

	if (slot != NULL) {
		i = slot->item;
		i->attachment = attachment;
		return (NULL);
	}
	if ((i = calloc(1, sizeof(*i))) == NULL ||
	    (slot = bk_hub_table_add(&w->table, hash_of(t, id))) == NULL) {
		free(i);
		session_out_of_memory(w->session);
		return (NULL);
	}
	slot->item = i;
	i->topic = t;
	t->worker_refs++;
	i->id = id;
	i->attachment = attachment;
	set_list(w, i, list);
	return (i);
}

static void
item_free(struct worker *w, struct item *i)
{
	assert(i->topic->worker_refs > 0);
	set_list(w, i, NULL);
	i->topic->worker_refs--;
	bk_hub_table_remove(&w->table, slot_of(w, i->topic, i->id));
	bk_buf_fini(&i->frame);
	free(i);
}

/* Return true if the hub assigned or kept an item in its latest attachment. */
static bool
is_current(const struct item *i)
{
	return (i->topic->sub != NULL &&
	    bk_hub_attachment(i->topic->sub).number == i->attachment);
}

bool
worker_holds(const struct topic *t, uint64_t id)
{
	const struct bk_hub_slot *slot = slot_of(t->session->worker, t, id);

	return (slot != NULL && is_current(slot->item));
}

int
worker_holding(void *arg, struct bk_buf *list)
{
	const struct topic *t = arg;
	const struct item *i;

	if (t->worker_refs == 0)
		return (0);
	TAILQ_FOREACH(i, &t->session->worker->taken, next)
		if (i->topic == t && bk_buf_len(list) < BK_HUB_JOBS_MAX &&
		    bk_hub_outcome_put(list, BK_HUB_LEVEL_2,
			&(struct bk_hub_outcome){.id = i->id,
			    .kind = BK_OUTCOME_HELD}) == -1)
			return (-1);
	return (0);
}

void
worker_kept(void *arg, struct bk_bytes ids)
{
	struct topic *t = arg;
	const struct bk_hub_slot *slot;
	struct bk_cursor c;
	uint64_t id;

	/* A seek may have brought the skipped jobs back. */
	bk_id_set_fini(&t->skipped);
	bk_cursor_init(&c, ids.data, ids.len);
	while ((id = bk_cursor_varint(&c)) != 0)
		if ((slot = slot_of(t->session->worker, t, id)) != NULL)
			((struct item *)slot->item)->attachment =
			    bk_hub_attachment(t->sub).number;
}

/* Set *field to the topic `t`, which may be NULL, and update the reference
 * counts. */
static void
set_topic(struct topic **field, struct topic *t)
{
	if (*field != NULL)
		(*field)->worker_refs--;
	if (t != NULL)
		t->worker_refs++;
	*field = t;
}

/* The functions below tell the hubs which messages were acknowledged or
 * returned (the outcomes), and how many messages they may assign (the
 * credit). */

static struct destination_limits
limits_of(const struct worker *w)
{
	const struct destination *d = w->session->destination;

	if (d->ops->limits == NULL)
		return ((struct destination_limits){.wanted = UINT32_MAX});
	return (d->ops->limits(d));
}

/* Return how many messages each hub may assign to this worker. */
static uint32_t
credit(const struct worker *w, uint32_t wanted)
{
	const struct session *s = w->session;
	uint32_t window =
	    s->o->command != NULL ? s->o->prefs.window : w->capacity;

	if (s->ending || wanted == 0)
		return (0);
	if (wanted < (int64_t)window - w->ntaken)
		window = wanted + w->ntaken;
	if (s->left >= 0 && s->left < (int64_t)window - w->ntaken)
		return ((uint32_t)s->left + w->ntaken);
	return (window);
}

static void
update_credit(struct worker *w)
{
	const struct destination_limits limits = limits_of(w);
	uint32_t now = credit(w, limits.wanted);

	if (now == w->credit && bk_hub_choice_equal(limits.choice, w->choice))
		return;
	w->credit = now;
	w->choice = limits.choice;
	bk_hub_set_demand(w->session->hubs->hub, w->credit, w->choice);
}

/* Report the last outcome of a message, and free its item. The credit goes first,
 * because the hub reacts to the outcome by assigning more messages. Returning a
 * queued message suspends delivery from its hub. Any outcome does the same if a
 * hub is waiting to be resumed, so that the hubs take turns to deliver. */
static void
conclude(struct worker *w, struct item *i, const struct bk_hub_outcome *o)
{
	struct bk_hub_sub *sub = i->topic->sub;
	bool is_excess = i->list == &w->queued;

	item_free(w, i);
	update_credit(w);
	if (sub == NULL)
		return;
	if (is_excess || bk_hub_has_suspended(w->session->hubs->hub))
		bk_hub_suspend(sub);
	if (bk_hub_report(sub, o) == -1)
		session_out_of_memory(w->session);
}

static void
hand_back(struct worker *w, struct item *i)
{
	conclude(w, i,
	    &(struct bk_hub_outcome){.id = i->id, .kind = BK_OUTCOME_RETURNED});
}

void
worker_conclude(struct topic *t, const struct bk_hub_outcome *o)
{
	struct session *s = t->session;
	struct worker *w = s->worker;

	/* Only a finished message counts towards --count. */
	s->left += s->left >= 0 && o->kind != BK_OUTCOME_DONE;
	conclude(w, slot_of(w, t, o->id)->item, o);
	session_wake(w->session);
	if (s->left == 0 && w->ntaken == 0)
		session_end(s, 0);
}

/* Adjust the limit on unread messages (w->capacity). Lower it if the consumer
 * was slow to read the message `i` from the pipe, and raise it gradually
 * otherwise. */
static void
adapt_capacity(struct worker *w, const struct item *i)
{
	if (bk_clock_coarse() - i->since > PROMPT)
		w->prompt /= 2;
	else if (w->ntaken > w->capacity / 2 && w->capacity < WORKER_WINDOW)
		w->prompt++;
	w->capacity = 1 + w->prompt / PROMPT_STEP;
}

void
worker_acknowledge(struct topic *t, uint64_t id)
{
	struct worker *w = t->session->worker;
	const struct bk_hub_slot *slot = slot_of(w, t, id);
	struct item *last = slot != NULL ? slot->item : NULL, *i, *next;

	if (last == NULL || last->list != &w->taken)
		return;
	for (i = TAILQ_FIRST(&w->taken); i != NULL; i = next) {
		next = i == last ? NULL : TAILQ_NEXT(i, next);
		if (i->topic != t)
			continue;
		if (w->session->o->adaptive)
			adapt_capacity(w, i);
		conclude(w, i, &(struct bk_hub_outcome){.id = i->id});
	}
	session_wake(w->session);
}

/* The functions below pass messages to the destination, which prints them or
 * runs a command for each. */

static bool
has_capacity(const struct worker *w)
{
	const struct destination_limits limits = limits_of(w);

	return (!w->session->ending && w->session->left != 0 &&
	    !limits.exclusive && !limits.paused && w->ntaken < w->capacity &&
	    (w->last == NULL || w->last->state != TOPIC_PAUSED));
}

/* Pass a message to the destination. If the destination does not get it, for
 * example because it cannot be decrypted, return it to the hub. */
static void
take(struct worker *w, struct item *i, const struct bk_hub_response *delivery)
{
	uint64_t before = w->session->taken;

	assert(i->list == &w->taken && w->ntaken <= w->capacity);
	set_topic(&w->last, i->topic);
	w->resume_at = 0;
	(void)receive_message(i->topic, delivery);
	if (w->session->taken == before)
		hand_back(w, i);
}

static void
take_queued(struct worker *w, struct item *i)
{
	struct bk_buf frame = i->frame;
	struct bk_hub_response delivery;

	i->frame = (struct bk_buf){0};
	set_list(w, i, &w->taken);
	/* Decoding cannot fail, because worker_receive() encoded the frame. */
	(void)bk_hub_response_decode(bk_buf_head(&frame) + sizeof(uint32_t),
	    bk_buf_len(&frame) - sizeof(uint32_t), &delivery);
	take(w, i, &delivery);
	bk_buf_fini(&frame);
}

/* After a reconnect, the hub may deliver a message that this worker is still
 * processing. The duplicate is dropped, so the message is acknowledged only
 * once. */
bool
worker_receive(void *arg, const struct bk_hub_response *delivery)
{
	struct topic *t = arg;
	struct worker *w = t->session->worker;
	bool now = has_capacity(w) && TAILQ_EMPTY(&w->queued);
	struct item *i =
	    item_new(w, t, delivery->message.id, now ? &w->taken : &w->queued);

	if (i != NULL && now) {
		take(w, i, delivery);
	} else if (i != NULL &&
	    bk_hub_response_encode(delivery, &i->frame) == -1) {
		hand_back(w, i);
		session_out_of_memory(w->session);
	}
	session_wake(w->session);
	return (true);
}

static void
on_timer(void *arg)
{
	struct worker *w = arg;
	struct bk_hub *hub = w->session->hubs->hub;
	int64_t now = bk_clock_coarse();
	struct item *i;

	while ((i = TAILQ_FIRST(&w->queued)) != NULL) {
		if (!is_current(i) || !bk_hub_attachment(i->topic->sub).active)
			item_free(w, i);
		else if (w->session->ending || now - i->since >= QUEUED_MAX)
			hand_back(w, i);
		else if (has_capacity(w))
			take_queued(w, i);
		else
			break;
	}
	w->session->worker_woken = false;
	update_credit(w);
	if (i != NULL) {
		bk_timer_set(w->session->worker_timer,
		    i->since + QUEUED_MAX + RESUME_PAUSE - now);
	} else if (has_capacity(w) && bk_hub_has_suspended(hub)) {
		if (now >= w->resume_at) {
			bk_hub_unsuspend_next(hub);
			w->resume_at = now + RESUME_PAUSE;
		}
		bk_timer_set(w->session->worker_timer, RESUME_PAUSE);
	}
}

void
worker_finish(struct worker *w)
{
	on_timer(w);
}

int
worker_start(struct session *s)
{
	struct worker *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return (-1);
	w->session = s;
	w->capacity =
	    s->o->command != NULL ? (uint32_t)s->o->jobs : s->o->prefs.window;
	TAILQ_INIT(&w->queued);
	TAILQ_INIT(&w->taken);
	s->worker_timer = bk_timer_new(s->hubs->loop, on_timer, w);
	if (s->worker_timer == NULL) {
		free(w);
		return (-1);
	}
	/* Tell the hubs how many messages they may assign at first. */
	s->worker = w;
	s->run_worker = on_timer;
	session_wake(s);
	return (0);
}

void
worker_free(struct worker *w)
{
	struct item *i;

	if (w == NULL)
		return;
	while ((i = TAILQ_FIRST(&w->queued)) != NULL ||
	    (i = TAILQ_FIRST(&w->taken)) != NULL)
		item_free(w, i);
	bk_hub_table_fini(&w->table);
	bk_loop_later_cancel(w->session->hubs->loop, on_timer, w);
	bk_timer_free(w->session->worker_timer);
	free(w);
}
