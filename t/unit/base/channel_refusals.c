/* channel_refusals.c - tests the encrypted channel with a peer that breaks its protocol. */
#include "crypto/channel.h"
#include "crypto/noise.c"
#include "t/lib/tap.h"

#include <sodium.h>

#define PROLOGUE "bk-channel-1 test"
#define START 41
#define MESSAGE_MAX 1000

/* The channel under test, and a peer that writes its handshake by hand. */
static struct bk_identity self, peer, victim;
static struct bk_channel *channel;
static struct bk_noise noise;
static uint8_t reply[BK_HANDSHAKE_MAX];
static size_t reply_len;

static bool
accepts(const uint8_t *message, size_t len)
{
	return (bk_channel_handshake(channel, (struct bk_bytes){message, len},
		    reply, &reply_len) == BK_OK);
}

static void
restart(bool initiates)
{
	bk_channel_free(channel);
	channel = bk_channel_new(initiates, &self, "test");
	bk_noise_init(&noise, !initiates, &peer.exchange,
	    bk_text_bytes(PROLOGUE));
}

/* Read a reply, except for the start of a stream at its end. */
static void
read_reply(size_t ignored)
{
	uint8_t payload[BK_HANDSHAKE_MAX];
	size_t len;

	is_int(bk_noise_read(&noise,
		   (struct bk_bytes){reply, reply_len - ignored}, payload,
		   &len),
	    0, "the channel's message is valid");
}

/* Run the handshake up to the message in which the peer names its key. */
static void
begin(bool initiates)
{
	uint8_t first[MESSAGE_MAX];
	size_t len = 0;

	restart(initiates);
	if (!initiates)
		len = bk_noise_write(&noise, (struct bk_bytes){0}, first);
	ok(accepts(first, len), "the handshake begins");
	read_reply(0);
}

static size_t
write_start_with(const uint8_t key[BK_NOISE_KEY], uint8_t *out)
{
	crypto_secretstream_xchacha20poly1305_state stream;

	(void)crypto_secretstream_xchacha20poly1305_init_push(&stream, out,
	    key);
	(void)crypto_secretstream_xchacha20poly1305_push(&stream,
	    out + crypto_secretstream_xchacha20poly1305_HEADERBYTES, NULL, NULL,
	    0, NULL, 0, 0);
	return (START);
}

static size_t
write_start(uint8_t *out)
{
	uint8_t key[BK_NOISE_KEY], unused[BK_NOISE_KEY];

	bk_noise_split(&noise, key, unused);
	return (write_start_with(key, out));
}

static size_t
write_claim(const uint8_t *key, size_t key_len, uint8_t out[MESSAGE_MAX])
{
	size_t len =
	    bk_noise_write(&noise, (struct bk_bytes){key, key_len}, out);

	return (noise.is_initiator ? len + write_start(out + len) : len);
}

static bool
accepts_claim(bool initiates, const uint8_t *key, size_t key_len)
{
	uint8_t message[MESSAGE_MAX];
	bool is_accepted;

	begin(initiates);
	is_accepted = accepts(message, write_claim(key, key_len, message));
	is_int(bk_channel_peer(channel) != NULL, is_accepted,
	    "only an accepted peer is known");
	return (is_accepted);
}

static void
test_claims(bool initiates)
{
	const uint8_t invalid[BK_PUBLIC_KEY] = {0};
	uint8_t longer[BK_PUBLIC_KEY + 1] = {0};

	tap_case("%s can claim only the public key that it owns",
	    initiates ? "a server" : "a client");
	memcpy(longer, peer.public, BK_PUBLIC_KEY);
	ok(accepts_claim(initiates, peer.public, BK_PUBLIC_KEY), "its own key");
	ok(!accepts_claim(initiates, victim.public, BK_PUBLIC_KEY),
	    "another key");
	ok(!accepts_claim(initiates, invalid, sizeof(invalid)),
	    "an invalid key");
	ok(!accepts_claim(initiates, longer, sizeof(longer)), "a longer key");
	ok(!accepts_claim(initiates, longer, 0), "no key");
}

static void
test_first_message(void)
{
	uint8_t message[MESSAGE_MAX] = {0};
	size_t len;

	tap_case("the first message is one valid key");
	restart(false);
	ok(!accepts(message, BK_NOISE_KEY), "a key of low order is refused");
	memset(message, 0x55, sizeof(message));
	ok(!accepts(message, BK_NOISE_KEY), "the channel stays unusable");
	for (len = 0; len <= sizeof(message); len += len < 40 ? 1 : 96) {
		restart(false);
		is_int(accepts(message, len), len == BK_NOISE_KEY,
		    "a message of %zu bytes", len);
	}
}

static void
test_stream_start(void)
{
	uint8_t message[MESSAGE_MAX] = {0};
	size_t len;

	tap_case("a stream starts exactly once, with a message of its size");
	for (size_t size = START - 1; size <= START + 1; size++) {
		begin(true);
		len = write_claim(peer.public, BK_PUBLIC_KEY, message);
		ok(accepts(message, len), "the server is accepted");
		ok(!bk_channel_can_receive(channel), "it has no stream yet");
		read_reply(START);
		(void)write_start(message);
		is_int(accepts(message, size), size == START,
		    "a start of %zu bytes", size);
		/* The channel has wiped its key, which leaves a known one. */
		(void)write_start_with((uint8_t[BK_NOISE_KEY]){0}, message);
		ok(!accepts(message, START), "a second start is refused");
	}
	begin(false);
	ok(!accepts(message, START - 1), "a client's start is required");
	ok(accepts_claim(false, peer.public, BK_PUBLIC_KEY), "a new handshake");
	ok(!accepts(peer.exchange.public, BK_NOISE_KEY), "it cannot restart");
}

static void
test_early_batch(void)
{
	crypto_secretstream_xchacha20poly1305_state zeroed = {0};
	uint8_t batch[100];
	unsigned long long len;
	struct bk_bytes plain;

	tap_case("no data is accepted before the handshake has set the key");
	restart(false);
	(void)crypto_secretstream_xchacha20poly1305_push(&zeroed, batch, &len,
	    (const uint8_t *)"x", 1, NULL, 0, 0);
	is_int(bk_channel_decrypt(channel, batch, (size_t)len, &plain),
	    BK_EPROTO, "a batch with the initial state is refused");
}

static bool
accepts_batch(size_t len)
{
	static uint8_t batch[BK_BATCH_HEAD + BK_BATCH_MAX + 1 + BK_BATCH_TAIL];
	struct bk_channel *client = bk_channel_new(true, &peer, "test");
	uint8_t message[BK_HANDSHAKE_MAX];
	struct bk_bytes plain;
	size_t n;

	restart(false);
	reply_len = 0;
	for (int i = 0; i < 2; i++) {
		(void)bk_channel_handshake(client,
		    (struct bk_bytes){reply, reply_len}, message, &n);
		ok(accepts(message, n), "the handshake proceeds");
	}
	n = bk_channel_encrypt(client, batch, len);
	bk_channel_free(client);
	return (bk_channel_decrypt(channel, batch + 4, n - 4, &plain) == BK_OK);
}

static void
test_batch_sizes(void)
{
	tap_case("a batch is neither empty nor too large");
	ok(accepts_batch(1) && accepts_batch(BK_BATCH_MAX), "valid sizes");
	ok(!accepts_batch(0), "an empty batch");
	ok(!accepts_batch(BK_BATCH_MAX + 1), "a larger batch");
}

/* The functions below test the Noise handshake alone. */

/* Write message `n` of a handshake, and return the state of its receiver. */
static struct bk_noise
write_message(unsigned n, const struct bk_noise_pair *pair,
    uint8_t out[MESSAGE_MAX], size_t *len)
{
	struct bk_noise sides[2];
	uint8_t payload[MESSAGE_MAX];
	size_t unused;

	for (unsigned i = 0; i < 2; i++)
		bk_noise_init(&sides[i], i == 0,
		    i == n % 2 ? pair : &self.exchange, bk_text_bytes(""));
	for (unsigned i = 0;; i++) {
		*len = bk_noise_write(&sides[i % 2], (struct bk_bytes){0}, out);
		if (i == n)
			return (sides[(i + 1) % 2]);
		(void)bk_noise_read(&sides[(i + 1) % 2],
		    (struct bk_bytes){out, *len}, payload, &unused);
	}
}

static bool
noise_accepts(struct bk_noise receiver, const uint8_t *message, size_t len)
{
	uint8_t payload[MESSAGE_MAX];
	size_t got = 0;
	int r = bk_noise_read(&receiver, (struct bk_bytes){message, len},
	    payload, &got);

	ok(got <= len, "the payload is not longer than the message");
	return (r == 0);
}

static void
test_weak_ephemeral(void)
{
	uint8_t message[MESSAGE_MAX];
	struct bk_noise client;
	size_t len;

	tap_case("Noise refuses a server's ephemeral key of low order");
	bk_noise_init(&client, true, &self.exchange, bk_text_bytes(PROLOGUE));
	restart(true);
	reply_len = bk_noise_write(&client, (struct bk_bytes){0}, reply);
	read_reply(0);
	memset(message, 0, len = BK_NOISE_KEY);
	mix_hash(&noise, message, len);
	(void)mix_key(&noise, noise.own.secret, message);
	len += encrypt_and_hash(&noise, noise.own.public, BK_NOISE_KEY,
	    message + len);
	(void)mix_key(&noise, noise.own.secret, noise.peer_ephemeral);
	len += encrypt_and_hash(&noise, message, 0, message + len);
	ok(!noise_accepts(client, message, len), "the message is refused");
}

static void
test_noise(unsigned n)
{
	struct bk_noise_pair weak = {0};
	uint8_t message[MESSAGE_MAX];
	struct bk_noise receiver;
	size_t len;

	tap_case("Noise refuses its message %u if that is cut or forged", n);
	receiver = write_message(n, &peer.exchange, message, &len);
	ok(noise_accepts(receiver, message, len), "it is accepted intact");
	for (size_t i = 0; i < len; i += 5) {
		ok(!noise_accepts(receiver, message, i), "%zu bytes", i);
		message[i] ^= 1;
		is_int(noise_accepts(receiver, message, len), n == 0,
		    "a change in byte %zu", i);
		message[i] ^= 1;
	}
	receiver = write_message(n, &weak, message, &len);
	is_int(noise_accepts(receiver, message, len), n == 0,
	    "a static key of low order");
}

int
main(void)
{
	if (sodium_init() == -1)
		return (1);
	bk_identity_from(&self, (uint8_t[32]){1});
	bk_identity_from(&peer, (uint8_t[32]){2});
	bk_identity_from(&victim, (uint8_t[32]){3});
	test_claims(false);
	test_claims(true);
	test_first_message();
	test_stream_start();
	test_early_batch();
	test_batch_sizes();
	for (unsigned n = 0; n < 3; n++)
		test_noise(n);
	test_weak_ephemeral();
	bk_channel_free(channel);
	return (tap_done());
}
