/*
 * index_keys.h - finds and hashes the keys of a text.
 *
 * A key is a word, which is a run of ASCII letters and digits, or a triple of words
 * that start with digits and are joined by dots. Triples make IPv4 addresses
 * selective. A word or triple that follows an escape (see word_escapes.h) is a key both
 * with and without the end of the escape. If a text occurs between word boundaries in
 * an entry, each key of the text is also a key of the entry.
 */
#ifndef BK_INDEX_KEYS_H
#define BK_INDEX_KEYS_H

#include "base/buf.h"

#include <endian.h>

/* A text must be followed by this many zero bytes. */
#define BK_KEYS_PADDING 64
#define BK_KEYS_STEP 1024 /* The bytes that one step scans. */

struct bk_key_scan {
	struct bk_bytes text;
	/* Key i of the last step starts at the offset edges[2 * i], and ends before
	 * edges[2 * i + 1]. */
	uint32_t edges[4 * BK_KEYS_STEP + 32];
	size_t nkeys;
	/* A builder sets this after bk_key_scan_init(). A query must not set it: with -i, its
	 * "\tx" also matches "\Tx", which has no escape and thus lacks the key "x". */
	bool looks_after_escapes;

	size_t at;
	bool in_word; /* A word began at `word_start`, and has not ended. */
	uint32_t word_start;
};

/* The text must be shorter than 4 GiB. */
void bk_key_scan_init(struct bk_key_scan *s, struct bk_bytes text);
/* Find the next keys, of which there may be none. Return false at the end. */
bool bk_key_scan_step(struct bk_key_scan *s);

static inline struct bk_bytes
bk_key_scan_at(const struct bk_key_scan *s, size_t i)
{
	return ((struct bk_bytes){s->text.data + s->edges[2 * i],
	    s->edges[2 * i + 1] - s->edges[2 * i]});
}

/* Load eight bytes of a key, with its letters in lower case. */
static inline uint64_t
bk_key_load(const uint8_t *p)
{
	uint64_t v;

	memcpy(&v, p, sizeof(v));
	return (le64toh(v) | UINT64_C(0x2020202020202020));
}

static inline uint64_t
bk_key_mix(uint64_t v)
{
	v *= UINT64_C(0x9e3779b97f4a7c15);
	return (v ^ v >> 32);
}

/* Hash a key of a padded text. The result is part of the stored format. */
static inline uint64_t
bk_key_hash(uint64_t seed, struct bk_bytes key)
{
	uint64_t h = seed;

	for (; key.len > 8; key.data += 8, key.len -= 8)
		h = bk_key_mix(bk_key_mix(h ^ bk_key_load(key.data)));
	h ^= bk_key_load(key.data) & UINT64_MAX >> (64 - 8 * key.len);
	return (bk_key_mix(h) * UINT64_C(0xd6e8feb86659fd93));
}

#endif
