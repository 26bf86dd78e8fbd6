/* mark_hash.c - the hash function of positions. */
#include "bk-add/writer/position/mark_hash.h"

#include <sodium.h>

/* Every hash starts with this text. It is part of the stored format. */
#define HASH_DOMAIN "bk.file."

uint64_t
mark_hash(struct bk_bytes bytes, const struct bk_encrypt_key *key)
{
	crypto_generichash_state state;
	uint8_t out[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash_init(&state, key != NULL ? key->secret : NULL,
	    key != NULL ? sizeof(key->secret) : 0, sizeof(out));
	(void)crypto_generichash_update(&state, (const uint8_t *)HASH_DOMAIN,
	    strlen(HASH_DOMAIN));
	(void)crypto_generichash_update(&state, bytes.data, bytes.len);
	(void)crypto_generichash_final(&state, out, sizeof(out));
	return (bk_be64_get(out));
}
