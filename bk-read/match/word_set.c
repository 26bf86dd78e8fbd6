/*
 * word_set.c - finds candidates with a filter, and confirms them in a hash table.
 *
 * The filter knows the piece of `width` bytes at each of the first `stride` offsets of each
 * text, so a search examines only every `stride`th offset of a payload. Confirming takes
 * one lookup for each possible length, even if all texts begin alike. Long texts have too
 * many lengths for that, so they are confirmed in a sorted array.
 *
 * The rows "many_ids" of "make bench" need this special table.
 */
#include "bk-read/match/word_set.h"

#include "base/xalloc.h"
#include "bk-read/match/literal.h"
#include "bk-read/match/sorted_texts.h"
#include "bk-read/match/words.h"

#include <assert.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

/* Narrower pieces are too common, so they are used only for shorter texts. */
#define WIDTH_MIN 5
#define FILTER_BITS_MIN 12
#define FILTER_BITS_MAX 24
#define SLOTS_PER_PIECE 32
/* The length of the longest text in the hash table. */
constexpr size_t HASHED_MAX = 256;

/* The table refers to the caller's texts, because a copy would double the memory of a
 * list. */
struct member {
	uint32_t hash;
	/* The text's index plus 1, or 0 if the place is free. */
	uint32_t number;
};

struct word_set {
	const struct bk_bytes *texts;
	struct member *table;
	size_t table_mask;
	struct sorted_texts long_texts;
	uint8_t seed[crypto_shorthash_KEYBYTES];
	bool ignore_case, has_length[HASHED_MAX + 1];
	size_t shortest, longest, width, stride;
	uint64_t mask, ignored;
	unsigned shift;
	/* Bit k of a slot is set if some text has one of the slot's pieces at the offset k. */
	uint8_t *filter;
};

/* Returns the slot of the piece at `p`, where `left` bytes can be read. */
static inline size_t
slot_of(const struct word_set *s, const uint8_t *p, size_t left)
{
	uint64_t piece = 0;

	if (left >= sizeof(piece))
		memcpy(&piece, p, sizeof(piece));
	else
		memcpy(&piece, p, left);
	piece = (piece | s->ignored) & s->mask;
	return ((size_t)(piece * UINT64_C(0x9e3779b97f4a7c15) >> s->shift));
}

static struct bk_bytes
fold(const struct word_set *s, struct bk_bytes text, uint8_t folded[HASHED_MAX])
{
	if (!s->ignore_case)
		return (text);
	for (size_t i = 0; i < text.len; i++)
		folded[i] = literal_lower(text.data[i]);
	return ((struct bk_bytes){folded, text.len});
}

/* Returns the member that equals the text, or the free place where it belongs. */
static struct member *
probe(const struct word_set *s, struct bk_bytes text, uint32_t *hash)
{
	uint8_t folded[2][HASHED_MAX], digest[crypto_shorthash_BYTES];

	text = fold(s, text, folded[0]);
	(void)crypto_shorthash(digest, text.data, text.len, s->seed);
	*hash = bk_be32_get(digest);
	for (size_t i = *hash;; i++) {
		struct member *m = &s->table[i & s->table_mask];

		if (m->number == 0 ||
		    (m->hash == *hash &&
			bk_bytes_equal(fold(s, s->texts[m->number - 1],
					   folded[1]),
			    text)))
			return (m);
	}
}

static void
add_text(struct word_set *s, size_t i)
{
	struct bk_bytes text = s->texts[i];
	struct member *m;
	uint32_t hash;

	for (size_t k = 0; k < s->stride; k++)
		s->filter[slot_of(s, text.data + k, s->width)] |=
		    (uint8_t)(1U << k);
	if (text.len > HASHED_MAX) {
		sorted_texts_add(&s->long_texts, text);
		return;
	}
	s->longest = MAX(s->longest, text.len);
	s->has_length[text.len] = true;
	m = probe(s, text, &hash);
	*m = (struct member){hash, (uint32_t)i + 1};
}

struct word_set *
word_set_new(const struct bk_bytes *texts, size_t n, bool ignore_case)
{
	struct word_set *s = xcalloc(1, sizeof(*s));
	unsigned bits = FILTER_BITS_MIN;

	assert(n < UINT32_MAX);
	s->texts = texts;
	s->ignore_case = s->long_texts.ignore_case = ignore_case;
	s->shortest = HASHED_MAX;
	for (size_t i = 0; i < n; i++) {
		assert(texts[i].len > 0);
		s->shortest = MIN(s->shortest, texts[i].len);
	}
	s->width = s->shortest <= WIDTH_MIN ?
	    s->shortest :
	    MIN(MAX(s->shortest - 3, WIDTH_MIN), sizeof(s->mask));
	s->stride = MIN(s->shortest - s->width + 1, CHAR_BIT);
	while (bits < FILTER_BITS_MAX &&
	    (size_t)1 << bits < SLOTS_PER_PIECE * n * s->stride)
		bits++;
	s->shift = 64 - bits;
	memset(&s->mask, 0xff, s->width);
	memset(&s->ignored, ignore_case ? LITERAL_CASE_BIT : 0, s->width);
	s->filter = xcalloc((size_t)1 << bits, 1);
	while (s->table_mask < 2 * n)
		s->table_mask = 2 * s->table_mask + 1;
	s->table = xcalloc(s->table_mask + 1, sizeof(*s->table));
	randombytes_buf(s->seed, sizeof(s->seed));
	for (size_t i = 0; i < n; i++)
		add_text(s, i);
	sorted_texts_finish(&s->long_texts);
	return (s);
}

void
word_set_free(struct word_set *s)
{
	if (s == NULL)
		return;
	sorted_texts_fini(&s->long_texts);
	free(s->table);
	free(s->filter);
	free(s);
}

static bool
matches_at(const struct word_set *s, struct bk_bytes payload, size_t at)
{
	size_t longest = MIN(s->longest, payload.len - at);
	uint32_t hash;

	if (!words_may_begin(payload, at))
		return (false);
	for (size_t len = s->shortest; len <= longest; len++)
		if (s->has_length[len] && words_may_end(payload, at + len) &&
		    probe(s, (struct bk_bytes){payload.data + at, len}, &hash)
			    ->number != 0)
			return (true);
	return (s->long_texts.n > 0 && payload.len - at > HASHED_MAX &&
	    sorted_texts_match_at(&s->long_texts, payload, at));
}

bool
word_set_matches(const struct word_set *s, struct bk_bytes payload)
{
	for (size_t at = 0; at + s->width <= payload.len; at += s->stride) {
		unsigned offsets =
		    s->filter[slot_of(s, payload.data + at, payload.len - at)];

		for (; offsets != 0; offsets &= offsets - 1) {
			size_t k = (size_t)__builtin_ctz(offsets);

			if (k <= at && matches_at(s, payload, at - k))
				return (true);
		}
	}
	return (false);
}
