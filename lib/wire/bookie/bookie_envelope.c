/*
 * bookie_envelope.c - carry the encryption handshake in the bookie protocol's
 * AUTH messages. The handshake always uses v3, even if later requests use v2.
 */
#include "wire/bookie/bookie_msg.h"
#include "wire/core/envelope.h"

#define PLUGIN "bk-channel-1"

static const struct bk_bytes plugin = {(const uint8_t *)PLUGIN,
    sizeof(PLUGIN) - 1};

static int
wrap_request(struct bk_bytes message, struct bk_buf *out)
{
	return (bk_request_encode(
	    &(struct bk_request){
		.op = BK_OP_AUTH,
		.version = 3,
		.auth_plugin = plugin,
		.auth_payload = message,
	    },
	    out));
}

static bool
unwrap_request(struct bk_bytes frame, struct bk_bytes *message)
{
	struct bk_request req;

	if (bk_request_decode(frame.data, frame.len, &req) != BK_OK ||
	    req.op != BK_OP_AUTH || req.version != 3 ||
	    !bk_bytes_equal(req.auth_plugin, plugin))
		return (false);
	*message = req.auth_payload;
	return (true);
}

static int
wrap_response(struct bk_bytes frame, struct bk_bytes message,
    struct bk_buf *out)
{
	struct bk_request req;
	struct bk_response resp;

	/* A frame that is not a request gets no response. */
	if (bk_request_decode(frame.data, frame.len, &req) == BK_EPROTO)
		return (0);
	bk_response_to(&req, message.len > 0 ? BK_OK : BK_EUA, &resp);
	resp.auth_plugin = plugin;
	resp.auth_payload = message;
	/* An empty `message` means that the client is being rejected. In v3,
	 * set the operation to BK_OP_UNSUPPORTED, which makes the encoder omit
	 * the AUTH sub-message. With that sub-message, the client would report
	 * the rejection as a wrong password. */
	if (message.len == 0 && req.version == 3)
		resp.op = BK_OP_UNSUPPORTED;
	return (bk_response_encode(&resp, out));
}

static bool
unwrap_response(struct bk_bytes frame, struct bk_bytes *message)
{
	struct bk_response resp;

	if (bk_response_decode(frame.data, frame.len, &resp) != BK_OK ||
	    resp.op != BK_OP_AUTH || resp.status != BK_OK ||
	    !bk_bytes_equal(resp.auth_plugin, plugin))
		return (false);
	*message = resp.auth_payload;
	return (true);
}

const struct bk_envelope bk_bookie_envelope = {
    .protocol = "bookie",
    .wrap_request = wrap_request,
    .unwrap_request = unwrap_request,
    .wrap_response = wrap_response,
    .unwrap_response = unwrap_response,
};
