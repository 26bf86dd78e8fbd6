/*
 * noise.c - the XX handshake pattern of the Noise Protocol Framework.
 *
 * mix_hash() adds data to the hash of the transcript, and mix_key() adds a
 * Diffie-Hellman result to the chaining key. After the first mix_key(), static
 * keys and payloads are sent encrypted.
 */
#include "crypto/noise.h"

#include <sodium.h>
#include <string.h>

#define HASH crypto_hash_sha256_BYTES
#define MAC crypto_aead_chacha20poly1305_ietf_ABYTES

/* The protocol name is exactly HASH bytes long, so Noise uses it directly as
 * the initial hash. */
static const char name[HASH + 1] = "Noise_XX_25519_ChaChaPoly_SHA256";

static_assert(BK_NOISE_KEY == HASH, "one size for keys and hashes");

static void
mix_hash(struct bk_noise *n, const uint8_t *data, size_t len)
{
	crypto_hash_sha256_state s;

	(void)crypto_hash_sha256_init(&s);
	(void)crypto_hash_sha256_update(&s, n->hash, HASH);
	(void)crypto_hash_sha256_update(&s, data, len);
	(void)crypto_hash_sha256_final(&s, n->hash);
}

static void
hmac(const uint8_t key[HASH], const uint8_t *data, size_t len,
    uint8_t out[HASH])
{
	crypto_auth_hmacsha256_state s;

	(void)crypto_auth_hmacsha256_init(&s, key, HASH);
	(void)crypto_auth_hmacsha256_update(&s, data, len);
	(void)crypto_auth_hmacsha256_final(&s, out);
	sodium_memzero(&s, sizeof(s));
}

/* Derive two keys with HKDF (RFC 5869), using the chaining key as the salt. */
static void
derive(const uint8_t chain[HASH], const uint8_t *data, size_t len,
    uint8_t first[HASH], uint8_t second[HASH])
{
	uint8_t secret[HASH], block[HASH + 1];

	hmac(chain, data, len, secret);
	block[0] = 1;
	hmac(secret, block, 1, first);
	memcpy(block, first, HASH);
	block[HASH] = 2;
	hmac(secret, block, sizeof(block), second);
	sodium_memzero(secret, sizeof(secret));
	sodium_memzero(block, sizeof(block));
}

/* Compute the Diffie-Hellman result of `secret` and the peer's key `public`,
 * and derive a new chaining key and encryption key from it. Returns -1 if the
 * peer's key is a low-order point, which would make the result predictable. */
static int
mix_key(struct bk_noise *n, const uint8_t *secret, const uint8_t *public)
{
	uint8_t shared[BK_NOISE_KEY] = {0}, chain[HASH];
	int r = crypto_scalarmult(shared, secret, public);

	derive(n->chain, shared, sizeof(shared), chain, n->key);
	memcpy(n->chain, chain, HASH);
	n->nonce = 0;
	n->has_key = true;
	sodium_memzero(shared, sizeof(shared));
	sodium_memzero(chain, sizeof(chain));
	return (r);
}

/* Build the next nonce, which is 32 zero bits followed by the little-endian
 * counter, and increment the counter. */
static void
next_nonce(struct bk_noise *n, uint8_t nonce[12])
{
	memset(nonce, 0, 12);
	for (size_t i = 0; i < 8; i++)
		nonce[4 + i] = (uint8_t)(n->nonce >> 8 * i);
	n->nonce++;
}

/* Write data to out, encrypted if a key is established. Returns the number of
 * bytes written. */
static size_t
encrypt_and_hash(struct bk_noise *n, const uint8_t *data, size_t len,
    uint8_t *out)
{
	uint8_t nonce[12];

	if (!n->has_key) {
		if (len > 0)
			memcpy(out, data, len);
	} else {
		next_nonce(n, nonce);
		(void)crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, data,
		    len, n->hash, HASH, NULL, nonce, n->key);
		len += MAC;
	}
	mix_hash(n, out, len);
	return (len);
}

/* Consume the next field of a handshake message from *from, and decrypt it if a
 * key is established. Write its `len` bytes of plaintext to `out`. */
static int
decrypt_and_hash(struct bk_noise *n, struct bk_bytes *from, size_t len,
    uint8_t *out)
{
	size_t wire_len = n->has_key ? len + MAC : len;
	uint8_t nonce[12];

	if (from->len < wire_len)
		return (-1);
	if (!n->has_key) {
		if (len > 0)
			memcpy(out, from->data, len);
	} else {
		next_nonce(n, nonce);
		if (crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL,
			from->data, wire_len, n->hash, HASH, nonce,
			n->key) == -1)
			return (-1);
	}
	mix_hash(n, from->data, wire_len);
	from->data += wire_len;
	from->len -= wire_len;
	return (0);
}

void
bk_noise_init(struct bk_noise *n, bool initiator,
    const struct bk_noise_pair *own, struct bk_bytes prologue)
{
	memset(n, 0, sizeof(*n));
	n->is_initiator = initiator;
	n->own = *own;
	memcpy(n->hash, name, HASH);
	memcpy(n->chain, name, HASH);
	mix_hash(n, prologue.data, prologue.len);
}

void
bk_noise_fini(struct bk_noise *n)
{
	sodium_memzero(n, sizeof(*n));
}

bool
bk_noise_is_done(const struct bk_noise *n)
{
	return (n->messages == 3);
}

static size_t
put_ephemeral(struct bk_noise *n, uint8_t *out)
{
	randombytes_buf(n->ephemeral.secret, sizeof(n->ephemeral.secret));
	(void)crypto_scalarmult_base(n->ephemeral.public, n->ephemeral.secret);
	memcpy(out, n->ephemeral.public, BK_NOISE_KEY);
	mix_hash(n, out, BK_NOISE_KEY);
	return (BK_NOISE_KEY);
}

size_t
bk_noise_write(struct bk_noise *n, struct bk_bytes payload, uint8_t *out)
{
	size_t len = 0;
	int r = 0;

	switch (n->messages++) {
	case 0:
		len = put_ephemeral(n, out);
		break;
	case 1:
		len = put_ephemeral(n, out);
		r = mix_key(n, n->ephemeral.secret, n->peer_ephemeral);
		len +=
		    encrypt_and_hash(n, n->own.public, BK_NOISE_KEY, out + len);
		r |= mix_key(n, n->own.secret, n->peer_ephemeral);
		break;
	default:
		len = encrypt_and_hash(n, n->own.public, BK_NOISE_KEY, out);
		r = mix_key(n, n->own.secret, n->peer_ephemeral);
		break;
	}
	len += encrypt_and_hash(n, payload.data, payload.len, out + len);
	return (r == 0 ? len : 0);
}

static int
get_ephemeral(struct bk_noise *n, struct bk_bytes *from)
{
	if (from->len < BK_NOISE_KEY)
		return (-1);
	memcpy(n->peer_ephemeral, from->data, BK_NOISE_KEY);
	mix_hash(n, from->data, BK_NOISE_KEY);
	from->data += BK_NOISE_KEY;
	from->len -= BK_NOISE_KEY;
	return (0);
}

/* Read the peer's public keys from the start of a handshake message, and mix
 * them into the handshake state. */
static int
get_keys(struct bk_noise *n, struct bk_bytes *from)
{
	unsigned number = n->messages++;

	if (number < 2 && get_ephemeral(n, from) == -1)
		return (-1);
	if (number == 0)
		return (0);
	if (number == 1 &&
	    mix_key(n, n->ephemeral.secret, n->peer_ephemeral) == -1)
		return (-1);
	if (decrypt_and_hash(n, from, BK_NOISE_KEY, n->peer) == -1)
		return (-1);
	return (mix_key(n, n->ephemeral.secret, n->peer));
}

int
bk_noise_read(struct bk_noise *n, struct bk_bytes message, uint8_t *out,
    size_t *len)
{
	if (get_keys(n, &message) == -1)
		return (-1);
	*len = message.len;
	if (n->has_key) {
		if (message.len < MAC)
			return (-1);
		*len -= MAC;
	}
	return (decrypt_and_hash(n, &message, *len, out));
}

void
bk_noise_split(const struct bk_noise *n, uint8_t send_key[BK_NOISE_KEY],
    uint8_t recv_key[BK_NOISE_KEY])
{
	if (n->is_initiator)
		derive(n->chain, NULL, 0, send_key, recv_key);
	else
		derive(n->chain, NULL, 0, recv_key, send_key);
}
