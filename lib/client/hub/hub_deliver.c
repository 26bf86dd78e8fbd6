/*
 * hub_deliver.c - delivers messages to subscribers and sends their
 * acknowledgements (CONSUME) to the hubs.
 *
 * Messages for a paused subscriber are buffered up to a limit. Then the hub is
 * asked to pause delivery, so that the rest of the connection is not blocked; a
 * hub that does not know BK_SUB_PAUSE closes the subscription instead. Either
 * way, a new SUBSCRIBE resumes delivery. The hub then restarts at the consumed
 * position, as it does after a reconnect, and the client drops the messages it
 * has already seen.
 */
#include "client/hub/hub_impl.h"

#include <stdlib.h>
#include <string.h>

#define KEPT_MAX (1024 * 1024)      /* bytes per subscription */
#define KEPT_ALL (64 * 1024 * 1024) /* bytes per client */

#define LENGTH 4 /* size of the length prefix of a buffered frame */

static void at_turn(void *arg);

/* Queue a subscription for processing at the end of this loop iteration. */
static void
join_turn(struct bk_hub_sub *s)
{
	struct bk_hub *h = s->hub;

	if (s->in_turn)
		return;
	s->in_turn = true;
	TAILQ_INSERT_TAIL(&h->turn, s, of_turn);
	h->nturn++;
	/* If this runs out of memory, the next call tries again. */
	if (!h->turn_asked && bk_loop_later(h->loop, at_turn, h) == 0)
		h->turn_asked = true;
}

void
bk_hub_sub_rest(struct bk_hub_sub *s)
{
	if (s->in_turn) {
		TAILQ_REMOVE(&s->hub->turn, s, of_turn);
		s->hub->nturn--;
	}
	s->in_turn = s->unsaid = s->resumed = false;
}

/* Messages. */

enum given { GOES_ON, PAUSES, GONE };

static enum given
give(struct bk_hub_sub *s, const struct bk_hub_response *r)
{
	struct bk_hub *h = s->hub;
	bool more;

	h->giving = s;
	more = s->events->message(s->arg, r);
	if (h->giving != s)
		return (GONE);
	h->giving = NULL;
	s->paused = !more;
	if (s->state == BK_SUB_OVER)
		return (GONE);
	return (more ? GOES_ON : PAUSES);
}

static void
cut(struct bk_hub_sub *s)
{
	bk_hub_sub_stop(s, BK_SUB_PAUSE);
	bk_hub_sub_enter(s, BK_SUB_CUT);
}

/* Buffer a frame. Return false if the buffer is full or memory runs out. */
static bool
keep(struct bk_hub_sub *s, struct bk_bytes frame)
{
	struct bk_hub *h = s->hub;
	uint8_t *p;

	if (s->kept == NULL)
		s->kept = calloc(1, sizeof(*s->kept));
	if (s->kept == NULL || bk_buf_len(s->kept) >= KEPT_MAX ||
	    h->kept >= KEPT_ALL)
		return (false);
	p = bk_buf_reserve(s->kept, LENGTH + frame.len);
	if (p == NULL)
		return (false);
	bk_be32_put(p, (uint32_t)frame.len);
	memcpy(p + LENGTH, frame.data, frame.len);
	bk_buf_commit(s->kept, LENGTH + frame.len);
	h->kept += LENGTH + frame.len;
	return (true);
}

static void
forget(struct bk_hub *h, struct bk_buf *kept)
{
	if (kept == NULL)
		return;
	h->kept -= bk_buf_len(kept);
	bk_buf_fini(kept);
	free(kept);
}

void
bk_hub_sub_unkeep(struct bk_hub_sub *s)
{
	forget(s->hub, s->kept);
	s->kept = NULL;
}

void
bk_hub_sub_rewind(struct bk_hub_sub *s)
{
	struct bk_hub_response first;
	const uint8_t *p;

	if (s->kept == NULL || bk_buf_len(s->kept) == 0)
		return;
	p = bk_buf_head(s->kept);
	if (bk_hub_response_decode(p + LENGTH, bk_be32_get(p), &first) !=
		BK_OK ||
	    first.message.id == 0)
		return;
	s->seen = first.message.id - 1;
	bk_hub_sub_unkeep(s);
}

void
bk_hub_deliver(struct bk_hub_link *link, const struct bk_hub_response *r,
    struct bk_bytes frame)
{
	struct bk_hub_sub *s =
	    bk_hub_sub_find(link->hub, r->topic, r->subscriber);

	/*
	 * Drop duplicates, and messages for a subscription that is not
	 * attached.
	 */
	if (s == NULL || s->state != BK_SUB_SERVED || s->route->link != link ||
	    (r->message.has_id && r->message.id <= s->seen))
		return;
	if (!s->paused && s->kept == NULL) {
		s->seen = r->message.id;
		(void)give(s, r);
	} else if (keep(s, frame)) {
		s->seen = r->message.id;
	} else {
		cut(s);
	}
}

/* Work deferred to the end of the loop iteration. */

/*
 * Deliver the buffered messages. The buffer is detached first, so that it stays
 * valid if the callback frees the subscription.
 */
static void
give_kept(struct bk_hub_sub *s)
{
	struct bk_hub *h = s->hub;
	struct bk_buf *kept = s->kept;
	enum given given = GOES_ON;
	struct bk_hub_response r;

	s->kept = NULL;
	s->paused = false;
	while (given == GOES_ON && kept != NULL && bk_buf_len(kept) > 0) {
		const uint8_t *p = bk_buf_head(kept);
		size_t len = bk_be32_get(p);

		/* Decoding cannot fail: it succeeded when the frame arrived. */
		(void)bk_hub_response_decode(p + LENGTH, len, &r);
		given = give(s, &r);
		h->kept -= LENGTH + len;
		bk_buf_consume(kept, LENGTH + len);
	}
	if (given == PAUSES && bk_buf_len(kept) > 0) {
		s->kept = kept;
		return;
	}
	forget(h, kept);
	if (given == GOES_ON && s->state == BK_SUB_CUT) {
		bk_hub_sub_want(s);
		bk_hub_route_push(s->route);
	}
}

void
bk_hub_sub_consume_now(struct bk_hub_sub *s)
{
	struct bk_hub_request *r = &s->hub->consume;

	/*
	 * A detached subscription sends its position once it is attached again.
	 */
	if (s->state != BK_SUB_SERVED && s->state != BK_SUB_CUT)
		return;
	r->topic = bk_hub_sub_topic(s);
	r->subscriber = bk_hub_sub_name(s);
	r->consumed = s->consumed;
	if (bk_hub_request_encode(r, bk_hub_link_out(s->route->link)) == -1)
		bk_hub_sub_say_consumed(s);
}

/*
 * Process the queued subscriptions. Those queued meanwhile wait for the next
 * loop iteration.
 */
static void
at_turn(void *arg)
{
	struct bk_hub *h = arg;
	struct bk_hub_sub *s;
	bool unsaid;
	bool resumed;

	h->turn_asked = false;
	for (size_t n = h->nturn; n > 0 && (s = TAILQ_FIRST(&h->turn)) != NULL;
	     n--) {
		unsaid = s->unsaid;
		resumed = s->resumed;
		bk_hub_sub_rest(s);
		if (unsaid)
			bk_hub_sub_consume_now(s);
		if (resumed)
			give_kept(s);
	}
}

void
bk_hub_deliver_fini(struct bk_hub *h)
{
	if (h->turn_asked)
		bk_loop_later_cancel(h->loop, at_turn, h);
}

void
bk_hub_sub_say_consumed(struct bk_hub_sub *s)
{
	s->unsaid = true;
	join_turn(s);
}

void
bk_hub_consume(struct bk_hub_sub *s, uint64_t id)
{
	/*
	 * An id above seen dates from before the region was restored or wiped;
	 * see handle_id_rollback().
	 */
	if (id <= s->consumed || id > s->seen || s->state == BK_SUB_OVER)
		return;
	s->consumed = id;
	bk_hub_sub_say_consumed(s);
}

void
bk_hub_sub_resume(struct bk_hub_sub *s)
{
	if (!s->paused)
		return;
	s->resumed = true;
	join_turn(s);
}
