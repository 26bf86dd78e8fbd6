/*
 * responses.c - delays responses until the records that they depend on are
 * stored.
 *
 * Pending responses form one queue, in the order of the log records that they
 * wait for. Each takes 32 bytes. A response that carries more than a message id
 * is encoded immediately into a separate buffer.
 */
#include "hub-relay/shard/state/shard_state.h"

#include "base/ring.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_SIZE 64
/* Stop reading requests when the queued responses use this many bytes. The
 * log's own limit is not enough, because error responses fill this queue
 * without adding to the log. */
#define QUEUED_MAX ((size_t)8 << 20)
/* The mask for the two highest bits of response.what, which give the kind of a
 * queued response. The meaning of the other 62 bits depends on the kind. */
#define KIND UINT64_C(0xc000000000000000)
/* A response to PUBLISH. The remaining bits of response.what are the message
 * id. */
#define PUBLISHED UINT64_C(0)
/* A response that is already encoded. The remaining bits of response.what are
 * its size in bytes. */
#define FRAME UINT64_C(0x4000000000000000)
/* This kind of queue element starts delivery to an attachment instead of
 * sending a response. The remaining bits of response.what are the attachment's
 * generation. That unique value distinguishes the attachment from a later one
 * with the same attachment number. */
#define START UINT64_C(0x8000000000000000)

struct response {
	uint64_t ticket;
	/* NULL if the element starts delivery (kind START) */
	struct client *client;
	/* The request's transaction id. A queue element that starts delivery
	 * (kind START) holds the attachment number here instead. */
	uint64_t txn_id;
	uint64_t what;
};

static size_t
queued_bytes(const struct response_queue *q)
{
	return (q->n * sizeof(*q->ring) + bk_buf_len(&q->frames));
}

bool
responses_full(const struct shard *s)
{
	return (queued_bytes(&s->responses) >= QUEUED_MAX);
}

static void
push(struct shard *s, struct client *c, uint64_t txn_id, uint64_t what)
{
	struct response_queue *q = &s->responses;

	if (q->n == q->size) {
		struct response *ring = xnonnull(bk_ring_grow(q->ring,
		    sizeof(*ring), &q->first, &q->size, FIRST_SIZE));

		q->ring = ring;
	}
	q->ring[(q->first + q->n++) & (q->size - 1)] =
	    (struct response){log_tickets(s->log), c, txn_id, what};
	q->was_full = q->was_full || responses_full(s);
	if (c != NULL)
		client_ref(c);
	if (log_stored(s->log) == log_tickets(s->log))
		responses_stored(s, log_stored(s->log));
}

void
respond_published(struct shard *s, struct client *c, uint64_t txn_id,
    uint64_t id)
{
	push(s, c, txn_id, PUBLISHED | id);
}

void
respond_when_stored(struct shard *s, struct client *c,
    const struct bk_hub_response *r)
{
	struct bk_buf *frames = &s->responses.frames;
	size_t before = bk_buf_len(frames);

	if (bk_hub_response_encode(r, frames) == -1) {
		client_end(c,
		    "cannot encode a response: too large, or out of "
		    "memory");
		return;
	}
	push(s, c, r->txn_id, FRAME | (bk_buf_len(frames) - before));
}

void
respond_code(struct shard *s, struct client *c, uint64_t txn_id,
    enum bk_hub_code code, const char *text)
{
	struct bk_hub_response r = {.code = code, .txn_id = txn_id};

	if (text != NULL)
		r.text = bk_text_bytes(text);
	respond_when_stored(s, c, &r);
}

void
start_when_stored(struct shard *s, uint32_t attachment, uint64_t generation)
{
	push(s, NULL, attachment, START | generation);
}

void
end_attachment(struct shard *s, uint32_t topic, struct attachment *a,
    const char *error)
{
	struct client *c = attachment_client(a);
	struct bk_hub_response notice = {.code = BK_HUB_UNEXPECTED,
	    .topic = topics_name(s->topics, topic),
	    .subscriber = intern_text(s->hub->names, attachment_subscriber(a))};

	if (attachment_is_native(a)) {
		if (error != NULL) {
			notice.text = bk_text_bytes(error);
			respond_when_stored(s, c, &notice);
		}
		notice.code = BK_HUB_NOT_SUBSCRIBED;
		respond_when_stored(s, c, &notice);
	} else if (error != NULL) {
		client_end(c, error);
	}
	deliver_detach(a);
}

static void
send_frame(struct shard *s, struct client *c, size_t len)
{
	struct bk_buf *frames = &s->responses.frames, *out = client_out(c);

	assert(len <= bk_buf_len(frames));
	if (out != NULL) {
		xbuf_put(out, bk_buf_head(frames), len);
		client_flush(c);
	}
	bk_buf_consume(frames, len);
}

static void
send_response(struct shard *s, const struct response *a)
{
	uint64_t value = a->what & ~KIND;

	assert(a->ticket <= log_stored(s->log));
	switch (a->what & KIND) {
	case PUBLISHED:
		client_respond(a->client,
		    &(struct bk_hub_response){.txn_id = a->txn_id,
			.has_id = true,
			.id = value});
		break;
	case FRAME:
		send_frame(s, a->client, (size_t)value);
		break;
	default:
		deliver_start(s->deliver, (uint32_t)a->txn_id, value);
		break;
	}
	if (a->client != NULL)
		client_unref(a->client);
}

void
responses_stored(struct shard *s, uint64_t ticket)
{
	struct response_queue *q = &s->responses;
	struct response a;

	assert(ticket <= log_stored(s->log));
	while (q->n > 0 && q->ring[q->first].ticket <= ticket) {
		a = q->ring[q->first];
		q->first = (q->first + 1) & (q->size - 1);
		q->n--;
		send_response(s, &a);
	}
	/* A response waits only for a ticket that the log has issued. */
	assert(q->n == 0 || q->ring[q->first].ticket <= log_tickets(s->log));
	if (q->was_full && queued_bytes(q) < QUEUED_MAX / 2) {
		q->was_full = false;
		shard_drained(s);
	}
}

void
shard_explain_delay(struct shard *s, const char *why)
{
	const struct response_queue *q = &s->responses;
	struct client *c, *last = NULL;

	for (size_t i = 0; i < q->n; i++, last = c) {
		c = q->ring[(q->first + i) & (q->size - 1)].client;
		if (c != NULL && c != last)
			client_explain_delay(c, why);
	}
}

void
responses_trim(struct shard *s)
{
	struct response_queue *q = &s->responses;

	if (q->n > 0 || q->size <= FIRST_SIZE)
		return;
	free(q->ring);
	q->ring = NULL;
	q->first = q->size = 0;
	bk_buf_fini(&q->frames);
	s->hub->trim_due = true;
}

void
responses_fail(struct shard *s)
{
	struct response_queue *q = &s->responses;
	const struct response *a;

	for (; q->n > 0; q->n--) {
		a = &q->ring[q->first];
		q->first = (q->first + 1) & (q->size - 1);
		if (a->client == NULL)
			continue;
		if (a->txn_id != 0)
			client_respond_code(a->client, a->txn_id, BK_HUB_DOWN,
			    shard_end_text(s));
		client_unref(a->client);
	}
	bk_buf_fini(&q->frames);
}

void
responses_fini(struct shard *s)
{
	struct response_queue *q = &s->responses;

	for (; q->n > 0; q->n--) {
		if (q->ring[q->first].client != NULL)
			client_unref(q->ring[q->first].client);
		q->first = (q->first + 1) & (q->size - 1);
	}
	free(q->ring);
	bk_buf_fini(&q->frames);
}
