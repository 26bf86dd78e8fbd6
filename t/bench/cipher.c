/*
 * cipher.c - compares the encryption throughput of bk_channel with that of
 * libsodium's secretstream alone, on 16 KiB batches. The two are measured
 * alternately. Prints the median bytes per second of each.
 */
#include "crypto/channel.h"
#include "loop/core/loop.h"

#include <err.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define SIZE 16384
#define BATCHES 8192
#define RUNS 7

static uint8_t batch[BK_BATCH_HEAD + SIZE + BK_BATCH_TAIL];

/* Run a handshake in memory and return the responder's channel, ready to
 * send. */
static struct bk_channel *
open_channel(void)
{
	static struct bk_identity id;
	static const uint8_t seed[32] = {1};
	uint8_t message[2][BK_HANDSHAKE_MAX];
	struct bk_channel *c[2];
	struct bk_bytes in = {NULL, 0};
	size_t len;

	bk_identity_from(&id, seed);
	c[0] = bk_channel_new(true, &id, "bench");
	c[1] = bk_channel_new(false, &id, "bench");
	if (c[0] == NULL || c[1] == NULL)
		err(1, "channel");
	for (int i = 0; i < 4; i++) {
		if (bk_channel_handshake(c[i % 2], in, message[i % 2], &len) !=
		    BK_OK)
			errx(1, "handshake");
		in = (struct bk_bytes){message[i % 2], len};
	}
	bk_channel_free(c[0]);
	return (c[1]);
}

static double
rate(int64_t started)
{
	return ((double)BATCHES * SIZE * (double)BK_SECOND /
	    (double)(bk_clock_now() - started));
}

static double
ours(struct bk_channel *c)
{
	int64_t started = bk_clock_now();

	for (int i = 0; i < BATCHES; i++)
		(void)bk_channel_encrypt(c, batch, SIZE);
	return (rate(started));
}

static double
libsodium(void)
{
	crypto_secretstream_xchacha20poly1305_state s;
	uint8_t header[crypto_secretstream_xchacha20poly1305_HEADERBYTES];
	uint8_t key[crypto_secretstream_xchacha20poly1305_KEYBYTES] = {2};
	int64_t started;

	(void)crypto_secretstream_xchacha20poly1305_init_push(&s, header, key);
	started = bk_clock_now();
	for (int i = 0; i < BATCHES; i++)
		(void)crypto_secretstream_xchacha20poly1305_push(&s, batch + 4,
		    NULL, batch + BK_BATCH_HEAD, SIZE, NULL, 0, 0);
	return (rate(started));
}

static int
compare(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return ((x > y) - (x < y));
}

int
main(void)
{
	double a[RUNS], b[RUNS];
	struct bk_channel *c;

	if (sodium_init() == -1)
		errx(1, "libsodium");
	c = open_channel();
	for (int i = 0; i < RUNS; i++) {
		a[i] = ours(c);
		b[i] = libsodium();
	}
	qsort(a, RUNS, sizeof(a[0]), compare);
	qsort(b, RUNS, sizeof(b[0]), compare);
	printf("%.0f %.0f\n", a[RUNS / 2], b[RUNS / 2]);
	bk_channel_free(c);
	return (0);
}
