/*
 * keys.h - a reference-counted set of master keys. Most ledgers share a few
 * keys, so each distinct key is stored once and ledgers refer to it by number.
 */
#ifndef BOOKIE_KEYS_H
#define BOOKIE_KEYS_H

#include "base/buf.h"

#include <stdint.h>

/* The longest accepted key. Clients send 20 bytes. */
#define KEY_MAX 1024
/* Limit on distinct keys, so that a key number fits in struct ledger. */
#define KEYS_MAX ((1U << 28) - 1)

struct keys;

/* Create an empty set of master keys. */
struct keys *keys_new(void);
void keys_free(struct keys *k);

/* Add a reference to the key, copying it if it is new. Return its number, which
 * is at least 1, or 0 if memory runs out. */
uint32_t keys_ref(struct keys *k, struct bk_bytes key);
/* Release a reference to the key with this number. Do nothing if `number` is
 * 0. */
void keys_unref(struct keys *k, uint32_t number);
/*
 * Return the key with this number. The bytes stay valid until the key's last
 * reference is released.
 */
struct bk_bytes keys_get(const struct keys *k, uint32_t number);
/* Compare key with the stored key, in time independent of their contents. */
bool keys_match(const struct keys *k, uint32_t number, struct bk_bytes key);

#endif
