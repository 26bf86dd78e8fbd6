/*
 * identity.c - creates key pairs, and reads and writes key files.
 *
 * A key file has one line with the key type and the secret in base64. A comment
 * before that line shows the public key to the administrator.
 */
#include "crypto/identity.h"

#include "base/file/dir.h"
#include "base/file/secret.h"
#include "base/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SEED crypto_sign_SEEDBYTES
#define KIND "ed25519-secret"
#define BASE64 sodium_base64_VARIANT_ORIGINAL

static_assert(SEED == BK_PUBLIC_KEY, "a seed is encoded like a public key");

void
bk_identity_from(struct bk_identity *id, const uint8_t seed[32])
{
	uint8_t secret[crypto_sign_SECRETKEYBYTES];

	(void)crypto_sign_seed_keypair(id->public, secret, seed);
	(void)crypto_sign_ed25519_sk_to_curve25519(id->exchange.secret, secret);
	(void)crypto_scalarmult_base(id->exchange.public, id->exchange.secret);
	sodium_memzero(secret, sizeof(secret));
}

void
bk_identity_fini(struct bk_identity *id)
{
	sodium_memzero(id, sizeof(*id));
}

void
bk_public_key_print(const uint8_t key[BK_PUBLIC_KEY],
    char text[BK_PUBLIC_KEY_TEXT])
{
	(void)sodium_bin2base64(text, BK_PUBLIC_KEY_TEXT, key, BK_PUBLIC_KEY,
	    BASE64);
}

/* Decode the first line of `text` from base64. Returns 0, or -1 unless it
 * decodes to exactly 32 bytes. */
static int
parse(const char *text, uint8_t out[32])
{
	size_t len = strcspn(text, "\n"), n = 0;

	return (sodium_base642bin(out, 32, text, len, NULL, &n, NULL, BASE64) ==
			0 &&
		    n == 32 ?
		0 :
		-1);
}

int
bk_public_key_parse(const char *text, uint8_t key[BK_PUBLIC_KEY])
{
	uint8_t exchange[BK_NOISE_KEY];

	/* Validate the key by converting it to X25519. The conversion fails if
	 * the key is not a point on the curve. */
	return (parse(text, key) == 0 &&
		    crypto_sign_ed25519_pk_to_curve25519(exchange, key) == 0 ?
		0 :
		-1);
}

int
bk_identity_write(int fd, const uint8_t seed[32])
{
	char text[256], public[BK_PUBLIC_KEY_TEXT], secret[BK_PUBLIC_KEY_TEXT];
	struct bk_identity id;
	ssize_t n;
	int len;

	bk_identity_from(&id, seed);
	bk_public_key_print(id.public, public);
	bk_identity_fini(&id);
	bk_public_key_print(seed, secret);
	len = snprintf(text, sizeof(text), "# public key: %s\n" KIND " %s\n",
	    public, secret);
	n = write(fd, text, (size_t)len);
	sodium_memzero(text, sizeof(text));
	sodium_memzero(secret, sizeof(secret));
	if (n != len) {
		errno = n == -1 ? errno : ENOSPC;
		return (-1);
	}
	return (fsync(fd));
}

enum bk_status
bk_identity_create(const char *path, struct bk_identity *id)
{
	uint8_t seed[SEED];
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int r, saved;

	if (fd == -1)
		return (errno == EEXIST ? BK_EEXIST : BK_ESYS);
	randombytes_buf(seed, sizeof(seed));
	bk_identity_from(id, seed);
	r = bk_identity_write(fd, seed);
	sodium_memzero(seed, sizeof(seed));
	saved = errno;
	if (close(fd) == -1 && r == 0) {
		saved = errno;
		r = -1;
	}
	if (r == -1)
		(void)unlink(path);
	else
		(void)bk_dir_sync_parent(path);
	errno = saved;
	return (r == 0 ? BK_OK : BK_ESYS);
}

static enum bk_status
parse_key_file(struct bk_bytes file, struct bk_identity *id)
{
	struct bk_text t = {.input = file, .comments = BK_COMMENTS_ANYWHERE};
	char *line = bk_text_next(&t), *secret;
	const char *kind, *why;
	uint8_t seed[SEED];
	enum bk_status status = BK_ECONFIG;

	if (line != NULL &&
	    (kind = bk_text_setting(line, &secret, &why)) != NULL &&
	    bk_text_same_name(kind, KIND) && secret != NULL &&
	    parse(secret, seed) == 0) {
		bk_identity_from(id, seed);
		status = BK_OK;
	}
	sodium_memzero(seed, sizeof(seed));
	bk_text_fini(&t);
	return (status);
}

enum bk_status
bk_identity_read(const char *path, struct bk_identity *id)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	enum bk_status status;
	struct bk_buf file;

	if (fd != -1 && bk_secret_check(path, true) != 0) {
		(void)close(fd);
		return (BK_EACCESS);
	}
	if (bk_text_load(fd, BK_TEXT_FILE_MAX, &file) == -1)
		return (BK_ESYS);
	status = parse_key_file(bk_buf_content(&file), id);
	bk_text_unload(&file);
	return (status);
}
