/*
 * seal.c - fuzzes end-to-end encryption. The input is parsed as a key file and
 * is also used as ciphertext, which must never decrypt successfully.
 */
#include "crypto/encrypt.h"

#include <sodium.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
try_open(struct bk_keyring *s, struct bk_bytes encrypted)
{
	struct bk_bytes text, none = {NULL, 0};

	if (bk_decrypt_entry(s, 1, 2, encrypted, &text) == BK_OK ||
	    bk_decrypt_message(s, none, none, encrypted, &text) == BK_OK)
		abort();
}

/*
 * Copy the key ID from the input into the keyring, so that decryption finds a
 * matching key and reaches the cipher.
 */
int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t secret[BK_ENCRYPT_KEY_SIZE] = {1};
	struct bk_bytes input = {data, size};
	struct bk_keyring s;
	const char *why;
	unsigned line;

	if (bk_keyring_init(&s, input, &why, &line) == -1) {
		bk_encrypt_key_init(&s.keys[0], secret);
		s.nkeys = 1;
	}
	if (size >= 5)
		s.keys[0].id = bk_be32_get(data + 1);
	try_open(&s, input);
	bk_keyring_fini(&s);
	return (0);
}
