/* delay_log.c - logs and replays delayed messages and their cancellation. */
#include "hub-relay/shard/state/shard_state.h"

#include "base/xalloc.h"
#include "hub-relay/core/key_id.h"
#include "hub-relay/delays/codec.h"
#include "wire/hedwig/hedwig_unique.h"

#include <sys/param.h>

/* The estimated size of a REC_DELAY without its body. */
#define RECORD_COST 24

/* Add the message of a REC_DELAY to the table. A delay counts from `since_ms`. */
static int
add(struct shard *s, const struct record *r, struct bk_hub_due due,
    int64_t since_ms)
{
	const struct delayed d = {
	    .id = r->id,
	    .due_ms = due.kind == BK_DUE_AT ? due.ms : since_ms + due.ms,
	    .topic = r->topic,
	    .size = (r->body.len + RECORD_COST) & DELAYED_SIZE_MAX,
	    .is_dated = due.kind == BK_DUE_AT,
	};

	if (delays_add(&s->delays, &d) == -1)
		return (-1);
	if (r->producer == 0)
		return (0);
	producers_record(s->producers, r->topic, r->producer,
	    bk_hub_is_unique(r->number) ? r->number | UNIQUE_DELAYED :
					  r->number,
	    r->id, r->time_ms);
	return (0);
}

int
delay_log_put(struct shard *s, struct record *r, struct bk_hub_due due,
    const struct bk_hub_message *m)
{
	const struct bk_region *self = &s->hub->region;
	struct bk_hub_message keyed = *m;

	r->type = REC_DELAY;
	r->id = s->delays.last_id + 1;
	bk_buf_consume(&s->scratch, bk_buf_len(&s->scratch));
	key_id_assign(key_range_of(KEY_OF_DELAY_ID, bk_text_bytes(self->name),
			  self->restore_id),
	    r->id, &keyed, &s->scratch2);
	delay_body_put(due, &keyed, &s->scratch);
	r->body = bk_buf_content(&s->scratch);
	if (add(s, r, due, r->time_ms) == 0) {
		(void)shard_put(s, r);
		return (0);
	}
	shard_fail(s, BK_ENOMEM);
	return (-1);
}

/* The count is remembered like the id of a producer's first message, so that a resent
 * request gets the same response, even from another hub, and cancels nothing newer. */
void
delay_log_cancel(struct shard *s, const struct record *r, uint64_t *n)
{
	*n = delays_cancel(&s->delays, r->topic,
	    (struct bk_id_range){r->id, r->number});
	if (*n > 0 && r->producer != 0)
		producers_record(s->producers, r->topic, r->producer, 1, *n,
		    r->time_ms);
}

void
delay_log_replay_early(struct shard *s, const struct record *r,
    struct bk_shard_position pos)
{
	struct replay *p = &s->replay;

	XARRAY_GROW(p->early_delays, p->n_early_delays);
	p->early_delays[p->n_early_delays++] = (struct early_delay){r->id, pos};
}

/* Include the newest message in the downtime, if that covers all earlier ones. They share
 * the least time that was added to any of them, so that none becomes early. */
static void
extend_downtime(struct delays *t, struct downtime added)
{
	struct downtime *d = &t->downtime;

	if (t->nwaiting == 1) {
		*d = added;
	} else if (added.ms > 0 && added.last_id == d->last_id + 1 &&
	    added.moment_ms == d->moment_ms &&
	    added.offset_ms == d->offset_ms) {
		d->ms = MIN(d->ms, added.ms);
		d->last_id = added.last_id;
	}
}

enum bk_status
delay_log_replay(struct shard *s, const struct record *r,
    struct bk_shard_position pos)
{
	struct bk_hub_message m;
	struct bk_hub_due due;

	if (!delay_body_get(r->body, &due, &m) || r->time_ms > BK_HUB_DUE_MAX ||
	    r->id == 0 || delays_seek(&s->delays, r->id) < s->delays.n)
		return (BK_EBADMETA);
	if (add(s, r, due, shard_convert_date(s, r->time_ms)) == -1)
		return (BK_ENOMEM);
	delays_place(&s->delays, r->id, pos);
	extend_downtime(&s->delays, shard_downtime_since(s, r->time_ms));
	return (BK_OK);
}

enum bk_status
delay_log_load(struct shard *s, struct bk_cursor *at)
{
	const struct replay *p = &s->replay;
	struct downtime added;
	int64_t saved_ms = 0;
	enum bk_status status =
	    delays_load(&s->delays, s->topics, at, &saved_ms);

	if (status != BK_OK || s->delays.n == 0)
		return (status);
	/* The snapshot has no position for a message that was still being stored. If its
	 * entry is lost, it gets a later one, and is found missing when it is due. */
	for (size_t i = 0; i < p->n_early_delays; i++)
		delays_place(&s->delays, p->early_delays[i].id,
		    p->early_delays[i].pos);
	delays_place(&s->delays, UINT64_MAX, s->marks.head);
	delays_follow_jump(&s->delays,
	    shard_convert_date(s, saved_ms) - saved_ms);
	added = shard_downtime_since(s, saved_ms);
	if (added.ms > 0)
		s->delays.downtime = added;
	return (BK_OK);
}
