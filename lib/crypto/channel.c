/*
 * channel.c - the handshake of an encrypted channel, and its data batches.
 *
 * Noise authenticates X25519 keys, but peers are identified by Ed25519 keys.
 * Each side therefore sends its Ed25519 key as the Noise payload, and the
 * receiver checks that the X25519 key derives from it.
 *
 * Each encrypted stream starts with libsodium's header and an empty encrypted
 * message. The receiver decrypts that message at once, and so detects a
 * modified header during the handshake.
 */
#include "crypto/channel.h"

#include <assert.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define VERSION "bk-channel-1 "
#define HEADER crypto_secretstream_xchacha20poly1305_HEADERBYTES
#define OVERHEAD crypto_secretstream_xchacha20poly1305_ABYTES
#define START (HEADER + OVERHEAD)
#define MESSAGE crypto_secretstream_xchacha20poly1305_TAG_MESSAGE
#define REKEY crypto_secretstream_xchacha20poly1305_TAG_REKEY
#define LENGTH 4

static_assert(LENGTH + OVERHEAD == BK_BATCH_HEAD + BK_BATCH_TAIL,
    "the batch overhead must match the cipher");
static_assert(BK_PUBLIC_KEY + BK_NOISE_EXTRA <= BK_HANDSHAKE_MAX,
    "handshake message 1 must fit");

typedef crypto_secretstream_xchacha20poly1305_state stream;

struct bk_channel {
	struct bk_noise noise;
	const struct bk_identity *self;
	uint8_t peer[BK_PUBLIC_KEY];
	/* The key for decrypting the peer's data. It is needed only to
	 * initialize `receiving`, once the header of the peer's encrypted
	 * stream has arrived. */
	uint8_t recv_key[BK_NOISE_KEY];
	stream sending, receiving;
	uint64_t sent; /* Plaintext bytes sent with the current key. */
	bool is_initiator;
	bool is_known; /* True once the peer's public key is verified. */
	/* True once the Noise handshake is complete and its state is wiped. */
	bool noise_done;
	bool can_send, can_receive;
	bool has_failed; /* True once an error has made the channel unusable. */
};

struct bk_channel *
bk_channel_new(bool initiator, const struct bk_identity *self,
    const char *protocol)
{
	struct bk_channel *c = calloc(1, sizeof(*c));
	char prologue[64];
	int len;

	if (c == NULL)
		return (NULL);
	len = snprintf(prologue, sizeof(prologue), VERSION "%s", protocol);
	c->self = self;
	c->is_initiator = initiator;
	bk_noise_init(&c->noise, initiator, &self->exchange,
	    (struct bk_bytes){(const uint8_t *)prologue, (size_t)len});
	return (c);
}

void
bk_channel_free(struct bk_channel *c)
{
	if (c == NULL)
		return;
	sodium_memzero(c, sizeof(*c));
	free(c);
}

const uint8_t *
bk_channel_peer(const struct bk_channel *c)
{
	return (c->is_known ? c->peer : NULL);
}

bool
bk_channel_can_send(const struct bk_channel *c)
{
	return (c->can_send);
}

bool
bk_channel_can_receive(const struct bk_channel *c)
{
	return (c->can_receive);
}

/* The functions below start the encrypted data stream of each direction, and
 * encrypt and decrypt its blocks. */

static size_t
start_sending(struct bk_channel *c, const uint8_t key[BK_NOISE_KEY],
    uint8_t out[START])
{
	(void)crypto_secretstream_xchacha20poly1305_init_push(&c->sending, out,
	    key);
	(void)crypto_secretstream_xchacha20poly1305_push(&c->sending,
	    out + HEADER, NULL, NULL, 0, NULL, 0, MESSAGE);
	c->can_send = true;
	return (START);
}

static int
start_receiving(struct bk_channel *c, struct bk_bytes start)
{
	unsigned char tag, none;

	if (start.len != START)
		return (-1);
	(void)crypto_secretstream_xchacha20poly1305_init_pull(&c->receiving,
	    start.data, c->recv_key);
	if (crypto_secretstream_xchacha20poly1305_pull(&c->receiving, &none,
		NULL, &tag, start.data + HEADER, OVERHEAD, NULL, 0) == -1)
		return (-1);
	sodium_memzero(c->recv_key, sizeof(c->recv_key));
	c->can_receive = true;
	return (0);
}

size_t
bk_channel_encrypt(struct bk_channel *c, uint8_t *batch, size_t len)
{
	uint8_t tag = MESSAGE;

	c->sent += len;
	if (c->sent >= BK_CHANNEL_REKEY) {
		c->sent = 0;
		tag = REKEY;
	}
	bk_be32_put(batch, (uint32_t)(len + OVERHEAD));
	(void)crypto_secretstream_xchacha20poly1305_push(&c->sending,
	    batch + LENGTH, NULL, batch + BK_BATCH_HEAD, len, NULL, 0, tag);
	return (LENGTH + len + OVERHEAD);
}

enum bk_status
bk_channel_decrypt(struct bk_channel *c, uint8_t *ciphertext, size_t len,
    struct bk_bytes *plain)
{
	unsigned char tag;

	if (!c->can_receive || c->has_failed || len <= OVERHEAD ||
	    len > BK_BATCH_CIPHERTEXT_MAX ||
	    crypto_secretstream_xchacha20poly1305_pull(&c->receiving,
		ciphertext + 1, NULL, &tag, ciphertext, len, NULL, 0) == -1) {
		c->has_failed = true;
		return (BK_EPROTO);
	}
	*plain = (struct bk_bytes){ciphertext + 1, len - OVERHEAD};
	return (BK_OK);
}

/* The functions below perform the handshake. */

static size_t
write_next(struct bk_channel *c, uint8_t out[BK_HANDSHAKE_MAX])
{
	struct bk_bytes id = {c->self->public, BK_PUBLIC_KEY};

	/* The first handshake message is not encrypted, so leave this program's
	 * public key out of it. */
	if (c->noise.messages == 0)
		id.len = 0;
	return (bk_noise_write(&c->noise, id, out));
}

/* Check that the peer's Ed25519 identity key, which it sent as the handshake
 * payload, converts to the X25519 key that the Noise handshake authenticated.
 * This proves that the peer owns the identity key. */
static int
verify_identity(struct bk_channel *c, size_t len)
{
	uint8_t exchange[BK_NOISE_KEY];

	if (len != BK_PUBLIC_KEY ||
	    crypto_sign_ed25519_pk_to_curve25519(exchange, c->peer) == -1 ||
	    sodium_memcmp(exchange, c->noise.peer, sizeof(exchange)) != 0)
		return (-1);
	c->is_known = true;
	return (0);
}

/* Process a handshake message from the peer. Its payload is either empty or the
 * peer's Ed25519 public key. */
static int
read_next(struct bk_channel *c, struct bk_bytes message)
{
	uint8_t payload[BK_HANDSHAKE_MAX];
	bool is_first = c->noise.messages == 0;
	size_t len;

	if (message.len > sizeof(payload) ||
	    bk_noise_read(&c->noise, message, payload, &len) == -1)
		return (-1);
	if (is_first)
		return (len == 0 ? 0 : -1);
	memcpy(c->peer, payload, BK_PUBLIC_KEY);
	return (verify_identity(c, len));
}

/* After the Noise handshake, derive the sending and receiving keys. Write the
 * start of this side's encrypted stream to `out`, and return its length. */
static size_t
split(struct bk_channel *c, uint8_t out[START])
{
	uint8_t key[BK_NOISE_KEY];
	size_t len;

	bk_noise_split(&c->noise, key, c->recv_key);
	bk_noise_fini(&c->noise);
	c->noise_done = true;
	len = start_sending(c, key, out);
	sodium_memzero(key, sizeof(key));
	return (len);
}

static int
initiate(struct bk_channel *c, struct bk_bytes message, uint8_t *out,
    size_t *len)
{
	if (c->noise_done)
		return (c->can_receive ? -1 : start_receiving(c, message));
	if (c->noise.messages > 0 && read_next(c, message) == -1)
		return (-1);
	*len = write_next(c, out);
	/* Only a key of low order fails here, and read_next() has refused that. */
	assert(*len > 0);
	if (bk_noise_is_done(&c->noise))
		*len += split(c, out + *len);
	return (0);
}

static int
respond(struct bk_channel *c, struct bk_bytes message, uint8_t *out,
    size_t *len)
{
	struct bk_bytes start;

	if (c->noise_done)
		return (-1);
	if (c->noise.messages == 0) {
		if (read_next(c, message) == -1)
			return (-1);
		*len = write_next(c, out);
		return (*len > 0 ? 0 : -1);
	}
	start.len = MIN(message.len, START);
	message.len -= start.len;
	start.data = message.data + message.len;
	if (read_next(c, message) == -1)
		return (-1);
	*len = split(c, out);
	return (start_receiving(c, start));
}

enum bk_status
bk_channel_handshake(struct bk_channel *c, struct bk_bytes message,
    uint8_t out[BK_HANDSHAKE_MAX], size_t *len)
{
	int r = -1;

	*len = 0;
	if (!c->has_failed)
		r = c->is_initiator ? initiate(c, message, out, len) :
				      respond(c, message, out, len);
	if (r == 0)
		return (BK_OK);
	*len = 0;
	c->has_failed = true;
	return (BK_EPROTO);
}
