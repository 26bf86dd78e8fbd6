/* hash.c - the keyed hash function for uthash. Event loop thread only. */
#include "bk-bookied/io/hash.h"

#include <sodium.h>
#include <string.h>

unsigned
hash_bytes(const void *data, size_t len)
{
	static uint8_t key[crypto_shorthash_KEYBYTES];
	static bool has_key;
	uint8_t out[crypto_shorthash_BYTES];
	unsigned hash;

	if (!has_key)
		crypto_shorthash_keygen(key);
	has_key = true;
	crypto_shorthash(out, data, len, key);
	memcpy(&hash, out, sizeof(hash));
	return (hash);
}
