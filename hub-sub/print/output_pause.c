/*
 * output_pause.c - keeps the messages of a paused subscription out of the output.
 *
 * Each such topic has a buffer of formatted messages, which precede its later ones when
 * the pause ends. The hub delivers nothing meanwhile, so the buffer stays small.
 */
#include "hub-sub/print/output_impl.h"

#include "base/xalloc.h"

#include <string.h>

/* This header precedes the text of each message in that buffer. */
struct withheld_message {
	uint64_t id;
	size_t len;
};

static struct withheld_message
first_withheld(const struct output_topic *state)
{
	struct withheld_message m;

	memcpy(&m, bk_buf_head(&state->withheld), sizeof(m));
	return (m);
}

void
output_withhold(struct output *o, struct topic *t, uint64_t id,
    struct bk_bytes text)
{
	struct output_topic *state = topic_data(t, o->topic_key);
	const struct withheld_message m = {id, text.len};

	(void)xbuf_reserve(&state->withheld, sizeof(m) + text.len);
	xbuf_put(&state->withheld, &m, sizeof(m));
	xbuf_put(&state->withheld, text.data, text.len);
	if (state->halted == NULL) {
		state->halted = t;
		topic_ref(t, 1);
		TAILQ_INSERT_TAIL(&o->halted, state, next_halted);
	}
}

/* Withhold the messages of `t` of which no byte is written, and close the gaps in the
 * output. One may stay; see output_pipe_cut(). */
static void
withhold_unwritten(struct output *o, struct topic *t)
{
	const uint64_t written = o->put - bk_buf_len(o->buf);
	size_t kept = output_pipe_cut(o, output_count_begun(o)), removed = 0;

	for (size_t i = kept; i < o->count; i++) {
		struct pending_message m = *output_pending(o, i);
		uint8_t *text =
		    o->buf->data + o->buf->start + (m.start - written);
		size_t len = (size_t)(m.end - m.start);

		if (m.topic == t) {
			output_withhold(o, t, m.id,
			    (struct bk_bytes){text, len});
			topic_unref(t, 1);
			removed += len;
			continue;
		}
		memmove(text - removed, text, len);
		m.start -= removed;
		m.end -= removed;
		*output_pending(o, kept++) = m;
	}
	o->count = kept;
	o->put -= removed;
	o->buf->end -= removed;
}

/* Append a topic's withheld messages to the output. */
static void
restore(struct output *o, struct output_topic *state)
{
	while (bk_buf_len(&state->withheld) > 0) {
		const struct withheld_message m = first_withheld(state);

		output_expect(o, state->halted);
		xbuf_put(o->buf, bk_buf_head(&state->withheld) + sizeof(m),
		    m.len);
		output_track(o, state->halted, m.id, m.len);
		topic_ref(state->halted, 1);
		bk_buf_consume(&state->withheld, sizeof(m) + m.len);
	}
}

/* Discard a topic's withheld messages. They stay unacknowledged. */
static void
forget(struct output *o, struct output_topic *state)
{
	if (bk_buf_len(&state->withheld) > 0)
		topic_withdraw(state->halted, first_withheld(state).id);
	bk_buf_fini(&state->withheld);
	TAILQ_REMOVE(&o->halted, state, next_halted);
	topic_unref(state->halted, 1);
	state->halted = NULL;
}

void
output_forget_withheld(struct destination *d)
{
	struct output *o = (struct output *)d;

	while (!TAILQ_EMPTY(&o->halted))
		forget(o, TAILQ_FIRST(&o->halted));
}

void
output_pause_changed(struct destination *d, struct topic *t)
{
	struct output *o = (struct output *)d;
	struct output_topic *state = topic_data(t, o->topic_key);

	if (!o->obeys_pause || o->failed || o->finished)
		return;
	if (topic_is_halted(t)) {
		withhold_unwritten(o, t);
	} else if (state->halted != NULL) {
		if (!topic_has_ended(t) && !session_is_interrupted(d->session))
			restore(o, state);
		forget(o, state);
	}
	output_report_queued(o);
	bk_timer_set(o->poll_timer, 0);
}
