/*
 * noise.h - the handshake Noise_XX_25519_ChaChaPoly_SHA256 of the Noise
 * Protocol Framework, revision 34 (noiseprotocol.org), of libsodium's
 * primitives. channel.h uses it; nobody else should.
 *
 *	-> e                 message 0, of the initiator
 *	<- e, ee, s, es      message 1
 *	-> s, se             message 2
 *
 * Both sides prove a static X25519 key that nobody else on the way sees, and
 * end up with two fresh keys, one for each direction.
 */
#ifndef BK_NOISE_H
#define BK_NOISE_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BK_NOISE_KEY 32
#define BK_NOISE_EXTRA \
	96 /* a message is at most so much longer than its payload */

struct bk_noise_pair {
	uint8_t secret[BK_NOISE_KEY];
	uint8_t public[BK_NOISE_KEY];
};

struct bk_noise {
	uint8_t hash[BK_NOISE_KEY];  /* of all that was said */
	uint8_t chain[BK_NOISE_KEY]; /* of all that was agreed on */
	uint8_t key[BK_NOISE_KEY];
	uint64_t nonce;
	bool has_key;
	bool is_initiator;
	unsigned messages; /* sent and taken */
	struct bk_noise_pair own;
	struct bk_noise_pair fresh;
	uint8_t peer[BK_NOISE_KEY]; /* its static key, once it was told */
	uint8_t peer_fresh[BK_NOISE_KEY];
};

/* prologue: what both sides must agree on beforehand. */
void bk_noise_init(struct bk_noise *n, bool initiator,
    const struct bk_noise_pair *own, struct bk_bytes prologue);
/* Wipe it. */
void bk_noise_fini(struct bk_noise *n);

/* After the last message. */
bool bk_noise_is_done(const struct bk_noise *n);

/* Write the next message to out, which has room for BK_NOISE_EXTRA more than
 * the payload. Its size, or 0: the peer's key is none. */
size_t bk_noise_write(struct bk_noise *n, struct bk_bytes payload,
    uint8_t *out);
/* Take the peer's next message; the payload goes to out, which has room for as
 * much as the message. 0, or -1: altered, or not made for this handshake; it
 * is over then. */
int bk_noise_read(struct bk_noise *n, struct bk_bytes message, uint8_t *out,
    size_t *len);

/* When it is done: the keys of the two directions. */
void bk_noise_split(const struct bk_noise *n, uint8_t sends[BK_NOISE_KEY],
    uint8_t takes[BK_NOISE_KEY]);

#endif
