/*
 * channel.c - fuzzes the handshake of an encrypted connection. No frame may be
 * delivered before the peer is authenticated.
 *
 * The first input byte selects the side (connecting or accepting) and the
 * protocol (bookie or hub). The random number generator is replaced by a
 * counter. The local keys are then predictable, so a fixed input can contain a
 * complete handshake.
 */
#include "loop/conn/secure.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MAX_FRAME 65536

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint8_t count;

static void
random_bytes(void *out, size_t len)
{
	for (size_t i = 0; i < len; i++)
		((uint8_t *)out)[i] = count++;
}

static const char *
random_name(void)
{
	return ("count");
}

static uint32_t
random_word(void)
{
	return (count++);
}

static struct randombytes_implementation chosen = {
    .implementation_name = random_name,
    .random = random_word,
    .buf = random_bytes,
};

/* Create a trust configuration with one peer, whose secret key is 32 bytes of
 * 0x11. The local key is the first 32 bytes from the random source. */
static struct bk_trust *
make_trust(void)
{
	char dir[] = "/tmp/fuzz-channel.XXXXXX", key[64], peers[64];
	char text[BK_PUBLIC_KEY_TEXT], why[BK_TRUST_WHY];
	struct bk_identity self, peer;
	struct bk_trust *trust;
	uint8_t seed[32];
	FILE *f;

	if (randombytes_set_implementation(&chosen) == -1 ||
	    sodium_init() == -1 || mkdtemp(dir) == NULL)
		abort();
	(void)snprintf(key, sizeof(key), "%s/key", dir);
	(void)snprintf(peers, sizeof(peers), "%s/peers", dir);
	count = 0;
	memset(seed, 0x11, sizeof(seed));
	bk_identity_from(&peer, seed);
	bk_public_key_print(peer.public, text);
	if (bk_identity_create(key, &self) != BK_OK ||
	    (f = fopen(peers, "w")) == NULL)
		abort();
	(void)fprintf(f, "peer %s\n", text);
	(void)fclose(f);
	trust = bk_trust_open(key, peers, why);
	(void)unlink(key);
	(void)unlink(peers);
	(void)rmdir(dir);
	return (trust);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	const struct bk_secure *const *s = arg;

	(void)payload;
	if (len > MAX_FRAME || bk_secure_peer(*s) == NULL)
		abort();
	return (true);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct bk_trust *trust;
	struct bk_security how = {.name = "peer"};
	struct bk_secure *s;
	struct bk_inq in;

	if (trust == NULL && (trust = make_trust()) == NULL)
		abort();
	if (size == 0)
		return (0);
	count = 0;
	how.trust = trust;
	how.accepts = (data[0] & 1) != 0;
	how.envelope =
	    (data[0] & 2) != 0 ? &bk_hub_envelope : &bk_bookie_envelope;
	bk_inq_init(&in, MAX_FRAME);
	if (bk_secure_new(&how, &s) == -1 || s == NULL ||
	    bk_buf_put(&in.buffered, data + 1, size - 1) == -1)
		abort();
	(void)bk_secure_read(s, &in, -1, on_frame, &s);
	bk_inq_fini(&in);
	bk_secure_free(s);
	return (0);
}
