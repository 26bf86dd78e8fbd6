/*
 * identity.h - who a program is to others: an Ed25519 key pair, the secret half
 * in a file of its own, the public half as 44 characters that people can copy.
 */
#ifndef BK_IDENTITY_H
#define BK_IDENTITY_H

#include "base/status.h"
#include "crypto/noise.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BK_PUBLIC_KEY 32      /* bytes */
#define BK_PUBLIC_KEY_TEXT 45 /* base64 and a NUL */

struct bk_identity {
	uint8_t public[BK_PUBLIC_KEY];
	struct bk_noise_pair exchange; /* the same key, for X25519 */
};

/* From the 32 secret bytes of RFC 8032. */
void bk_identity_from(struct bk_identity *id, const uint8_t seed[32]);
/* Wipe it. */
void bk_identity_fini(struct bk_identity *id);

/* Make a new one in a file that does not exist yet, mode 0600, on disk when
 * this returns. BK_OK; BK_EEXIST: there is such a file; BK_ESYS with errno. */
enum bk_status bk_identity_make(const char *path, struct bk_identity *id);
/* Read one. BK_OK; BK_ESYS with errno; BK_EACCESS: others may read the file;
 * BK_ECONFIG: it holds no such key. */
enum bk_status bk_identity_read(const char *path, struct bk_identity *id);

/* As ssh does: what we own nobody else may read. Returns the mode of an open file
 * of secrets if somebody may, else 0. A file of another owner is his to look after,
 * such as those that systemd hands over. */
unsigned bk_secret_exposed(int fd);

void bk_public_key_print(const uint8_t key[BK_PUBLIC_KEY],
    char text[BK_PUBLIC_KEY_TEXT]);
/* 0, or -1: no public key. */
int bk_public_key_parse(const char *text, uint8_t key[BK_PUBLIC_KEY]);

#endif
