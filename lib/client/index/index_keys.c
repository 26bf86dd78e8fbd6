/* index_keys.c - splits a text into keys, 64 bytes at a time. */
#include "client/index/index_keys.h"

#include "client/index/word_escapes.h"

#include <sys/param.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

typedef uint8_t byte_vector __attribute__((vector_size(16)));

/* Each member has one bit for each of 64 bytes. */
struct classes {
	uint64_t word, digit, dot, escape;
};

/* Collect the high bit of each byte. */
static inline uint64_t
to_bits(byte_vector v)
{
#ifdef __SSE2__
	return ((uint64_t)(unsigned)_mm_movemask_epi8((__m128i)v));
#else
	uint64_t half[2];

	memcpy(half, &v, sizeof(half));
	for (int i = 0; i < 2; i++)
		half[i] = (le64toh(half[i]) & UINT64_C(0x8080808080808080)) *
			UINT64_C(0x0002040810204081) >>
		    56;
	return (half[0] | half[1] << 8);
#endif
}

static struct classes
classify(const uint8_t *p)
{
	struct classes c = {0};
	byte_vector v;

#pragma GCC unroll 4
	for (unsigned i = 0; i < 64; i += sizeof(v)) {
		memcpy(&v, p + i, sizeof(v));
		c.word |= to_bits((byte_vector)((v | 0x20) - 'a' < 26)) << i;
		c.digit |= to_bits((byte_vector)(v - '0' < 10)) << i;
		c.dot |= to_bits((byte_vector)(v == '.')) << i;
		c.escape |= to_bits((byte_vector)((v == '\\') | (v == '#') |
				(v == BK_ESC)))
		    << i;
	}
	c.word |= c.digit;
	return (c);
}

static bool
is_digit(uint8_t c)
{
	return (c >= '0' && c <= '9');
}

static bool
is_in_word(uint8_t c)
{
	return (is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z'));
}

static uint32_t
word_end(const uint8_t *p, uint32_t at)
{
	while (is_in_word(p[at]))
		at++;
	return (at);
}

/* Return the end of the triple whose first dot has the offset `dot`, or 0. */
static inline uint32_t
triple_end(const uint8_t *p, uint32_t dot)
{
	for (int i = 0; i < 2; i++) {
		if (p[dot] != '.' || !is_digit(p[dot + 1]))
			return (0);
		dot = word_end(p, dot + 1);
	}
	return (dot);
}

static void
add_key(struct bk_key_scan *s, uint32_t start, uint32_t end)
{
	s->edges[2 * s->nkeys] = start;
	s->edges[2 * s->nkeys++ + 1] = end;
}

/* If the dot at the offset `dot` is the first one of a triple, add the triple. */
static void
add_triple(struct bk_key_scan *s, uint32_t dot)
{
	const uint8_t *p = s->text.data;
	uint32_t start = dot, end = triple_end(p, dot);

	if (end == 0)
		return;
	while (start > 0 && is_in_word(p[start - 1]))
		start--;
	if (is_digit(p[start]))
		add_key(s, start, end);
}

/* If an escape begins at the offset `at`, add the word and the triple that follow it. */
static void
add_escaped(struct bk_key_scan *s, uint32_t at)
{
	const uint8_t *p = s->text.data;
	uint32_t start = at + (uint32_t)bk_escape_length(p + at);
	uint32_t end = word_end(p, start);

	if (end == start)
		return;
	add_key(s, start, end);
	if (is_digit(p[start]) && (end = triple_end(p, end)) != 0)
		add_key(s, start, end);
}

/* Append the offset of each set bit to `out`, and return the new end. */
static inline uint32_t *
put_offsets(uint32_t *out, uint64_t bits, size_t base)
{
	for (; bits != 0; bits &= bits - 1)
		*out++ = (uint32_t)base + (uint32_t)__builtin_ctzll(bits);
	return (out);
}

void
bk_key_scan_init(struct bk_key_scan *s, struct bk_bytes text)
{
	/* Clearing `edges` would take longer than scanning a short text. */
	s->text = text;
	s->nkeys = s->at = 0;
	s->in_word = s->looks_after_escapes = false;
}

bool
bk_key_scan_step(struct bk_key_scan *s)
{
	/* The first byte of the padding ends the last word. */
	size_t end = MIN(s->at + BK_KEYS_STEP, s->text.len + 1);
	uint32_t dots[BK_KEYS_STEP], *dots_end = dots, *edge = s->edges;
	uint32_t escapes[BK_KEYS_STEP], *escapes_end = escapes;
	uint64_t carry = s->in_word;

	if (s->at >= end)
		return (false);
	if (s->in_word)
		*edge++ = s->word_start;
	for (; s->at < end; s->at += 64) {
		struct classes c = classify(s->text.data + s->at);
		uint64_t may_precede_digit = c.digit >> 1 | UINT64_C(1) << 63;

		edge = put_offsets(edge, c.word ^ (c.word << 1 | carry), s->at);
		dots_end =
		    put_offsets(dots_end, c.dot & may_precede_digit, s->at);
		escapes_end = put_offsets(escapes_end, c.escape, s->at);
		carry = c.word >> 63;
	}
	if ((s->in_word = carry != 0))
		s->word_start = *--edge;
	s->nkeys = (size_t)(edge - s->edges) / 2;
	for (const uint32_t *dot = dots; dot < dots_end; dot++)
		add_triple(s, *dot);
	for (const uint32_t *escape = escapes;
	     s->looks_after_escapes && escape < escapes_end; escape++)
		add_escaped(s, *escape);
	return (true);
}
