/*
 * noise.h - the handshake Noise_XX_25519_ChaChaPoly_SHA256 of the Noise
 * Protocol Framework, revision 34 (noiseprotocol.org), built on libsodium. Only
 * channel.c should call these functions.
 *
 *	-> e                 message 0, from the initiator
 *	<- e, ee, s, es      message 1
 *	-> s, se             message 2
 *
 * Each side proves that it owns a static X25519 key, which stays hidden from
 * eavesdroppers. The handshake produces one new key for each direction.
 */
#ifndef BK_NOISE_H
#define BK_NOISE_H

#include "base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define BK_NOISE_KEY 32
/* Maximum bytes that a handshake message adds to its payload. */
#define BK_NOISE_EXTRA 96

struct bk_noise_pair {
	uint8_t secret[BK_NOISE_KEY];
	uint8_t public[BK_NOISE_KEY];
};

struct bk_noise {
	/* Hash of all handshake data sent and received so far. */
	uint8_t hash[BK_NOISE_KEY];
	/* Noise's chaining key, from which the encryption keys are derived. */
	uint8_t chain[BK_NOISE_KEY];
	uint8_t key[BK_NOISE_KEY];
	uint64_t nonce;
	bool has_key;
	bool is_initiator;
	unsigned messages; /* Number of messages sent and received. */
	struct bk_noise_pair own;
	struct bk_noise_pair ephemeral;
	uint8_t peer[BK_NOISE_KEY]; /* The peer's static key, once received. */
	uint8_t peer_ephemeral[BK_NOISE_KEY];
};

/* Start a handshake. `prologue` is data that is not sent but must be identical
 * on both sides, or the handshake fails. */
void bk_noise_init(struct bk_noise *n, bool initiator,
    const struct bk_noise_pair *own, struct bk_bytes prologue);
/* Wipe the handshake state from memory. */
void bk_noise_fini(struct bk_noise *n);

/* Return whether all three messages have been processed. */
bool bk_noise_is_done(const struct bk_noise *n);

/* Write the next message to out, which must have space for the payload plus
 * BK_NOISE_EXTRA bytes. Returns the message size, or 0 if the peer's key is
 * invalid. */
size_t bk_noise_write(struct bk_noise *n, struct bk_bytes payload,
    uint8_t *out);
/* Process the peer's next message and write its payload to out, which must be
 * as large as the message. Returns 0, or -1 if the message was modified or
 * belongs to another handshake. The handshake cannot continue after a
 * failure. */
int bk_noise_read(struct bk_noise *n, struct bk_bytes message, uint8_t *out,
    size_t *len);

/* Derive the sending and receiving keys from a completed handshake. */
void bk_noise_split(const struct bk_noise *n, uint8_t send_key[BK_NOISE_KEY],
    uint8_t recv_key[BK_NOISE_KEY]);

#endif
