/*
 * hedwig_envelope.c - carry the encryption handshake in extension fields of the
 * hub protocol. The request is a PUBLISH without a message, which a hub without
 * encryption support rejects as malformed.
 */
#include "wire/core/envelope.h"
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <string.h>

#define TEXT "only encrypted connections of known peers are served here"

/* A dummy topic for the handshake request, because every Hedwig request must
 * name a topic. */
static const struct bk_bytes no_topic = {(const uint8_t *)"-", 1};

static int
wrap_request(struct bk_bytes message, struct bk_buf *out)
{
	uint8_t *payload = bk_buf_reserve(out, BK_HUB_SMALL + message.len), *p;

	if (payload == NULL)
		return (-1);
	p = payload += 4;
	p = bk_hub_put_uint(p, F_REQ_VERSION, BK_HUB_VERSION);
	p = bk_hub_put_uint(p, F_REQ_TYPE, OP_PUBLISH);
	p = bk_hub_put_uint(p, F_REQ_TXN, 0);
	p += bk_pb_put_bytes(p, F_REQ_TOPIC, no_topic);
	p += bk_pb_put_bytes(p, F_REQ_CHANNEL, message);
	return (bk_hub_frame_end(out, payload, p));
}

/* Find a bytes field by number. Return false if the field is absent or the
 * frame is malformed. */
static bool
find(struct bk_bytes frame, uint32_t number, struct bk_bytes *message)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	*message = (struct bk_bytes){NULL, 0};
	bk_cursor_init(&c, frame.data, frame.len);
	while (bk_pb_next(&c, &f))
		if (bk_pb_is(&f, number, BK_PB_BYTES))
			*message = f.bytes;
	return (bk_cursor_done(&c) && message->data != NULL);
}

static bool
unwrap_request(struct bk_bytes frame, struct bk_bytes *message)
{
	return (find(frame, F_REQ_CHANNEL, message));
}

static int
refuse(struct bk_bytes frame, struct bk_buf *out)
{
	struct bk_hub_request req;

	if (bk_hub_request_decode(frame.data, frame.len, &req) == BK_EPROTO)
		return (0);
	return (bk_hub_response_encode(
	    &(struct bk_hub_response){
		.code = BK_HUB_MALFORMED,
		.txn_id = req.txn_id,
		.text = {(const uint8_t *)TEXT, strlen(TEXT)},
		.forbidden = true,
	    },
	    out));
}

static int
wrap_response(struct bk_bytes frame, struct bk_bytes message,
    struct bk_buf *out)
{
	uint8_t *payload, *p;

	if (message.len == 0)
		return (refuse(frame, out));
	payload = bk_buf_reserve(out, BK_HUB_SMALL + message.len);
	if (payload == NULL)
		return (-1);
	p = payload += 4;
	p = bk_hub_put_uint(p, F_RES_VERSION, BK_HUB_VERSION);
	p = bk_hub_put_uint(p, F_RES_CODE, BK_HUB_OK);
	p = bk_hub_put_uint(p, F_RES_TXN, 0);
	p += bk_pb_put_bytes(p, F_RES_CHANNEL, message);
	return (bk_hub_frame_end(out, payload, p));
}

static bool
unwrap_response(struct bk_bytes frame, struct bk_bytes *message)
{
	return (find(frame, F_RES_CHANNEL, message));
}

const struct bk_envelope bk_hub_envelope = {
    .protocol = "hub",
    .wrap_request = wrap_request,
    .unwrap_request = unwrap_request,
    .wrap_response = wrap_response,
    .unwrap_response = unwrap_response,
};
