/*
 * envelope.h - carry the handshake of an encrypted channel inside the bookie
 * and hub protocols.
 *
 * The handshake uses frames that a peer without encryption support can parse
 * and reject. The functions keep no state and do no I/O.
 */
#ifndef BK_ENVELOPE_H
#define BK_ENVELOPE_H

#include "base/buf.h"

#include <stdbool.h>

struct bk_envelope {
	/* The protocol name. The handshake verifies that both sides agree. */
	const char *protocol;
	/* Append a request frame that carries the handshake message `message`.
	 * Return 0, or -1 when out of memory. */
	int (*wrap_request)(struct bk_bytes message, struct bk_buf *out);
	/* Extract the handshake message from a request. Return false if it is
	 * another kind of request. */
	bool (*unwrap_request)(struct bk_bytes frame, struct bk_bytes *message);
	/* Append a response to the request in `frame`. The response carries the
	 * handshake message `message`. An empty `message` produces a rejection
	 * instead; in that case `frame` may also be an ordinary unencrypted
	 * request. */
	int (*wrap_response)(struct bk_bytes frame, struct bk_bytes message,
	    struct bk_buf *out);
	/* Extract the handshake message from a response. Return false if the
	 * peer does not support encryption or rejected us. */
	bool (
	    *unwrap_response)(struct bk_bytes frame, struct bk_bytes *message);
};

/* Carries the encryption handshake in the bookie protocol, as AUTH messages
 * with the plugin name "bk-channel-1". */
extern const struct bk_envelope bk_bookie_envelope;
/* Carries the encryption handshake in the hub protocol, in extension fields of
 * an empty PUBLISH and its response. */
extern const struct bk_envelope bk_hub_envelope;

#endif
