/* hub_other.c - encodes the calls of the kind BK_CALL_OTHER. */
#include "client/hub/hub_impl.h"

/* If the request is a CLOSE, encode a CONSUME to precede it. The hub must have
 * the consumed position before it closes the subscription, and an earlier
 * CONSUME may have been lost in a disconnect. */
static int
encode_consume(const struct bk_hub_request *close, struct bk_buf *out)
{
	struct bk_hub_request r = *close;

	if (r.type != BK_HUB_REQ_CLOSE || r.consumed == 0)
		return (0);
	r.type = BK_HUB_REQ_CONSUME;
	return (bk_hub_request_encode(&r, out));
}

struct bk_hub_request *
bk_hub_other_request(const struct bk_hub_call *c)
{
	struct bk_hub_request *r = c->other.request;
	const uint8_t *p = bk_buf_head(&c->content);

	r->topic = (struct bk_bytes){p, c->topic_len};
	r->subscriber = (struct bk_bytes){p + c->topic_len, c->body_len};
	if (r->outcomes.len > 0)
		r->outcomes.data = p + c->topic_len + c->body_len;
	if (r->match.len > 0)
		r->match.data =
		    p + c->topic_len + c->body_len + r->outcomes.len;
	return (r);
}

int
bk_hub_other_send(struct bk_hub_call *c, struct bk_buf *out)
{
	struct bk_hub_request *r = bk_hub_other_request(c);

	bk_hub_redirect_annotate(c->route, r);
	r->txn_id = c->txn;
	if (encode_consume(r, out) == -1)
		return (-1);
	return (bk_hub_request_encode(r, out));
}
