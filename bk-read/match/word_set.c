/*
 * word_set.c - finds candidates with a filter, and confirms them in a hash table.
 *
 * The filter knows the piece of `width` bytes at each of the first `stride` offsets of each
 * text, so a search examines only every `stride`th offset of a payload. Confirming takes
 * one lookup for each possible length, even if all texts begin alike.
 */
#include "bk-read/match/word_set.h"

#include "bk-read/match/literal.h"
#include "bk-read/match/string_table.h"
#include "bk-read/match/words.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>

/* Narrower pieces are too common, so they are used only for shorter texts. */
#define WIDTH_MIN 5
#define FILTER_BITS_MIN 12
#define FILTER_BITS_MAX 24
#define SLOTS_PER_PIECE 32

struct word_set {
	struct string_table texts; /* In lower case, if case is ignored. */
	bool ignore_case, has_length[WORD_SET_TEXT_MAX + 1];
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
fold(const struct word_set *s, struct bk_bytes text,
    uint8_t folded[WORD_SET_TEXT_MAX])
{
	if (!s->ignore_case)
		return (text);
	for (size_t i = 0; i < text.len; i++)
		folded[i] = literal_lower(text.data[i]);
	return ((struct bk_bytes){folded, text.len});
}

struct word_set *
word_set_new(const struct bk_bytes *texts, size_t n, bool ignore_case)
{
	struct word_set *s = calloc(1, sizeof(*s));
	uint8_t folded[WORD_SET_TEXT_MAX];
	unsigned bits = FILTER_BITS_MIN;

	if (s == NULL)
		return (NULL);
	s->ignore_case = ignore_case;
	s->shortest = WORD_SET_TEXT_MAX;
	for (size_t i = 0; i < n; i++) {
		assert(texts[i].len > 0 && texts[i].len <= WORD_SET_TEXT_MAX);
		s->shortest = MIN(s->shortest, texts[i].len);
		s->longest = MAX(s->longest, texts[i].len);
		s->has_length[texts[i].len] = true;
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
	s->filter = calloc((size_t)1 << bits, 1);
	for (size_t i = 0; i < n; i++) {
		if (s->filter == NULL ||
		    string_table_add(&s->texts, fold(s, texts[i], folded)) ==
			NULL) {
			word_set_free(s);
			return (NULL);
		}
		for (size_t k = 0; k < s->stride; k++)
			s->filter[slot_of(s, texts[i].data + k, s->width)] |=
			    (uint8_t)(1U << k);
	}
	return (s);
}

void
word_set_free(struct word_set *s)
{
	if (s == NULL)
		return;
	string_table_fini(&s->texts);
	free(s->filter);
	free(s);
}

static bool
matches_at(const struct word_set *s, struct bk_bytes payload, size_t at)
{
	size_t longest = MIN(s->longest, payload.len - at);
	uint8_t folded[WORD_SET_TEXT_MAX];

	if (!words_may_begin(payload, at))
		return (false);
	for (size_t len = s->shortest; len <= longest; len++)
		if (s->has_length[len] && words_may_end(payload, at + len) &&
		    string_table_has(&s->texts,
			fold(s, (struct bk_bytes){payload.data + at, len},
			    folded)))
			return (true);
	return (false);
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
