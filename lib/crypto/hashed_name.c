/* hashed_name.c - turns arbitrary text into a unique part of a log's name. */
#include "crypto/hashed_name.h"

#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#define PLAIN \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

void
bk_hashed_name(const char *value, size_t max, char *out)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	size_t len = MIN(strlen(value), max - BK_NAME_HASH_DIGITS - 1);

	for (size_t i = 0; i < len; i++)
		out[i] = (char)(strchr(PLAIN, value[i]) ? value[i] : '_');
	if (len == 0 || *out == '.' || *out == '-')
		*out = '_';
	len = MAX(len, 1);
	out[len] = '-';
	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)value,
	    strlen(value), NULL, 0);
	(void)sodium_bin2hex(out + len + 1, BK_NAME_HASH_DIGITS + 1, hash,
	    BK_NAME_HASH_DIGITS / 2);
}
