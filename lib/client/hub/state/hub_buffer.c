/* hub_buffer.c - keeps the messages of a paused subscription, up to a limit. */
#include "client/hub/hub_impl.h"

#include "wire/hedwig/hedwig_delivery.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* limit on the bytes buffered for one paused subscription if the hub has no
 * flow control */
#define BUFFERED_MAX ((size_t)1 << 20)
/* limit on the bytes buffered for all paused subscriptions */
#define BUFFERED_TOTAL_MAX ((size_t)32 << 20)

/* Return the buffer in which a paused subscription holds its messages, creating
 * it if necessary. Return NULL if a limit on buffered bytes has been reached or
 * memory runs out. If the hub has flow control, the limit leaves space for the
 * deliveries that are in flight when the client stops granting credit. */
static struct bk_buf *
buffer_of(struct bk_hub_sub *s)
{
	size_t max = bk_hub_link_has_features(s->route->link) ?
	    BK_HUB_CREDIT + s->route->link->credit_peak :
	    BUFFERED_MAX;

	if (s->buffered == NULL)
		s->buffered = calloc(1, sizeof(*s->buffered));
	if (s->buffered == NULL || bk_buf_len(s->buffered) >= max ||
	    s->hub->buffered >= BUFFERED_TOTAL_MAX)
		return (NULL);
	return (s->buffered);
}

static int
put_frame(struct bk_bytes frame, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, BK_HUB_BUFFER_PREFIX + frame.len);

	if (p == NULL)
		return (-1);
	bk_be32_put(p, (uint32_t)frame.len);
	memcpy(p + BK_HUB_BUFFER_PREFIX, frame.data, frame.len);
	bk_buf_commit(out, BK_HUB_BUFFER_PREFIX + frame.len);
	return (0);
}

uint64_t
bk_hub_buffer_now_ms(void)
{
	return ((uint64_t)(bk_clock_now() / BK_MS));
}

/* A job's delay continues to elapse in the buffer, so the frame holds its end. */
static int
put_waiting(const struct bk_hub_response *r, struct bk_buf *out)
{
	struct bk_hub_response timed = *r;

	timed.wait_ms += bk_hub_buffer_now_ms();
	return (bk_hub_response_encode(&timed, out));
}

bool
bk_hub_buffer_message(struct bk_hub_sub *s, const struct bk_hub_response *r,
    struct bk_bytes encoded)
{
	struct bk_buf *out = buffer_of(s);
	size_t before;
	int result;

	if (out == NULL)
		return (false);
	before = bk_buf_len(out);
	if (r->wait_ms > 0)
		result = put_waiting(r, out);
	else if (r->deliveries.data == NULL)
		result = put_frame(encoded, out);
	else
		result = bk_hub_delivery_put(encoded, r->topic, r->subscriber,
		    r->delivery, out);
	s->hub->buffered += bk_buf_len(out) - before;
	return (result == 0);
}

bool
bk_hub_buffer_run(struct bk_hub_sub *s, const struct bk_hub_response *r,
    const struct bk_bytes *bodies, size_t n)
{
	struct bk_buf *out = buffer_of(s);
	size_t before;

	if (out == NULL)
		return (false);
	before = bk_buf_len(out);
	if (bk_hub_run_put(&r->message, bodies, n, r->topic, r->subscriber,
		r->delivery, out) == -1)
		return (false);
	s->hub->buffered += bk_buf_len(out) - before;
	return (true);
}

void
bk_hub_buffer_free(struct bk_hub *h, struct bk_buf *buffered)
{
	if (buffered == NULL)
		return;
	assert(h->buffered >= bk_buf_len(buffered));
	h->buffered -= bk_buf_len(buffered);
	if (h->credit_withheld)
		bk_hub_schedule_deferred(h);
	bk_buf_fini(buffered);
	free(buffered);
}

void
bk_hub_sub_drop_buffered(struct bk_hub_sub *s)
{
	bk_hub_buffer_free(s->hub, s->buffered);
	s->buffered = NULL;
	s->replayed = 0;
}

void
bk_hub_sub_rewind(struct bk_hub_sub *s)
{
	struct bk_hub_response first;
	const uint8_t *p;

	if (s->buffered == NULL || bk_buf_len(s->buffered) == 0)
		return;
	p = bk_buf_head(s->buffered);
	if (bk_hub_response_decode(p + BK_HUB_BUFFER_PREFIX, bk_be32_get(p),
		&first) != BK_OK ||
	    first.message.id == 0)
		return;
	s->seen = first.message.id + s->replayed - 1;
	bk_hub_sub_drop_buffered(s);
}
