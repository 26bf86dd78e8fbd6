/* encrypt_keys.c - parses files of encryption keys and derives the key ids. */
#include "crypto/encrypt.h"

#include "base/text/text.h"

#include <sodium.h>
#include <string.h>

#define KIND "bk-seal-1"

void
bk_encrypt_key_init(struct bk_encrypt_key *k,
    const uint8_t secret[BK_ENCRYPT_KEY_SIZE])
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	memcpy(k->secret, secret, BK_ENCRYPT_KEY_SIZE);
	(void)crypto_generichash(hash, sizeof(hash),
	    (const uint8_t *)"bk.seal key id", 14, secret, BK_ENCRYPT_KEY_SIZE);
	k->id = bk_be32_get(hash);
}

/* Add the key from one line of the form "bk-seal-1 HEX". */
static int
parse_key(struct bk_keyring *s, char *line, const char **why)
{
	char *hex, *kind = bk_text_setting(line, &hex, why);
	uint8_t secret[BK_ENCRYPT_KEY_SIZE];
	size_t n;
	int r;

	if (kind == NULL || hex == NULL || !bk_text_same_name(kind, KIND)) {
		*why = "invalid key line; create a key with 'bk-ledger "
		       "keygen'";
		return (-1);
	}
	if (s->nkeys == BK_KEYRING_MAX) {
		*why = "too many keys; the limit is 64";
		return (-1);
	}
	r = sodium_hex2bin(secret, sizeof(secret), hex, strlen(hex), " \t", &n,
	    NULL);
	if (r == 0 && n == sizeof(secret))
		bk_encrypt_key_init(&s->keys[s->nkeys++], secret);
	else
		*why = "invalid key: expected 64 hexadecimal digits";
	sodium_memzero(secret, sizeof(secret));
	return (r == 0 && n == sizeof(secret) ? 0 : -1);
}

int
bk_keyring_init(struct bk_keyring *s, struct bk_bytes file, const char **why,
    unsigned *line)
{
	struct bk_text t = {.input = file, .comments = BK_COMMENTS_ANYWHERE};
	char *text;

	memset(s, 0, sizeof(*s));
	randombytes_buf(s->sender, sizeof(s->sender));
	while ((text = bk_text_next(&t)) != NULL)
		if (parse_key(s, text, why) == -1)
			t.why = *why;
	bk_text_fini(&t);
	if (t.why != NULL) {
		*why = t.why;
		*line = t.number;
		bk_keyring_fini(s);
		return (-1);
	}
	*line = 0;
	*why = "the file contains no key; create one with 'bk-ledger keygen'";
	return (s->nkeys > 0 ? 0 : -1);
}

void
bk_keyring_fini(struct bk_keyring *s)
{
	bk_buf_fini(&s->text);
	bk_buf_fini(&s->ad);
	sodium_memzero(s, sizeof(*s));
}
