/* keys.c - master keys, indexed by a hash table and by number. */
#include "bk-bookied/table/keys.h"

#include "base/xalloc.h"
#include "bk-bookied/io/hash.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

struct key {
	UT_hash_handle hh;
	uint32_t number;
	uint32_t uses;
	size_t len;
	uint8_t bytes[];
};

struct keys {
	struct key *table;
	/* The keys, indexed by key number. Element 0 is unused. */
	struct key **by_number;
	uint32_t n; /* Highest key number assigned so far, plus 1. */
	size_t cap, unused_cap;
	uint32_t *unused; /* Numbers below n that are free for reuse. */
	uint32_t nunused;
};

struct keys *
keys_new(void)
{
	struct keys *k = xcalloc(1, sizeof(*k));

	k->n = 1;
	return (k);
}

void
keys_free(struct keys *k)
{
	if (k == NULL)
		return;
	HASH_CLEAR(hh, k->table);
	for (uint32_t i = 1; i < k->n; i++)
		free(k->by_number[i]);
	free(k->by_number);
	free(k->unused);
	free(k);
}

/* Make room for one more key in the arrays `by_number` and `unused`. */
static int
grow(struct keys *k)
{
	if (k->nunused > 0)
		return (0);
	if (k->n > KEYS_MAX)
		return (-1);
	XARRAY_RESERVE(k->by_number, k->cap, k->n + 1);
	XARRAY_RESERVE(k->unused, k->unused_cap, k->n + 1);
	return (0);
}

static struct key *
add(struct keys *k, struct bk_bytes bytes)
{
	struct key *key;

	if (grow(k) == -1)
		return (NULL);
	key = xcalloc(1, sizeof(*key) + bytes.len);
	key->len = bytes.len;
	if (bytes.len > 0)
		memcpy(key->bytes, bytes.data, bytes.len);
	HASH_ADD_KEYPTR(hh, k->table, key->bytes, key->len, key);
	key->number = k->nunused > 0 ? k->unused[--k->nunused] : k->n++;
	k->by_number[key->number] = key;
	return (key);
}

uint32_t
keys_ref(struct keys *k, struct bk_bytes bytes)
{
	const void *data = bytes.len > 0 ? (const void *)bytes.data : "";
	struct key *key;

	HASH_FIND(hh, k->table, data, bytes.len, key);
	if (key == NULL)
		key = add(k, bytes);
	if (key == NULL)
		return (0);
	key->uses++;
	return (key->number);
}

void
keys_unref(struct keys *k, uint32_t number)
{
	struct key *key;

	if (number == 0)
		return;
	key = k->by_number[number];
	if (--key->uses > 0)
		return;
	HASH_DEL(k->table, key);
	k->by_number[number] = NULL;
	k->unused[k->nunused++] = number;
	free(key);
}

struct bk_bytes
keys_get(const struct keys *k, uint32_t number)
{
	const struct key *key = k->by_number[number];
	struct bk_bytes bytes = {key->bytes, key->len};

	return (bytes);
}

bool
keys_match(const struct keys *k, uint32_t number, struct bk_bytes bytes)
{
	const struct key *key = k->by_number[number];

	if (key->len != bytes.len)
		return (false);
	/* All of these comparisons take constant time. The usual key has 20 bytes,
	 * for which crypto_verify_16() is several times faster. */
	if (bytes.len >= 16 && bytes.len <= 32)
		return ((crypto_verify_16(key->bytes, bytes.data) |
			    crypto_verify_16(key->bytes + bytes.len - 16,
				bytes.data + bytes.len - 16)) == 0);
	return (bytes.len == 0 ||
	    sodium_memcmp(key->bytes, bytes.data, bytes.len) == 0);
}
