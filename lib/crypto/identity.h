/*
 * identity.h - the Ed25519 key pair that identifies a program to its peers. The
 * secret key is stored in a key file. The public key is exchanged as 44
 * characters of base64.
 */
#ifndef BK_IDENTITY_H
#define BK_IDENTITY_H

#include "base/status.h"
#include "crypto/noise.h"

#include <stddef.h>
#include <stdint.h>

#define BK_PUBLIC_KEY 32      /* Size of a public key, in bytes. */
#define BK_PUBLIC_KEY_TEXT 45 /* Size in base64, with the NUL. */

struct bk_identity {
	uint8_t public[BK_PUBLIC_KEY];
	/* The same key pair converted to X25519, for the Noise handshake. */
	struct bk_noise_pair exchange;
};

/* Derive an identity from a 32-byte secret seed (RFC 8032). */
void bk_identity_from(struct bk_identity *id, const uint8_t seed[32]);
/* Wipe the keys from memory. */
void bk_identity_fini(struct bk_identity *id);

/* Write and sync the key file for `seed`. Returns 0, or -1 with errno. */
int bk_identity_write(int fd, const uint8_t seed[32]);
/* Generate an identity, write it to a new file of mode 0600 and sync the file.
 * Returns BK_OK, BK_EEXIST if the file exists, or BK_ESYS with errno. */
enum bk_status bk_identity_create(const char *path, struct bk_identity *id);
/* Read a key file. Returns BK_OK, BK_ESYS with errno, BK_EACCESS if other users
 * have access to the file, or BK_ECONFIG if it contains no valid key. */
enum bk_status bk_identity_read(const char *path, struct bk_identity *id);

void bk_public_key_print(const uint8_t key[BK_PUBLIC_KEY],
    char text[BK_PUBLIC_KEY_TEXT]);
/* Parse a base64 public key. Returns 0, or -1 if it is invalid. */
int bk_public_key_parse(const char *text, uint8_t key[BK_PUBLIC_KEY]);

#endif
