/* json_scan.c - finds the strings, members and values of JSON, and decodes escapes. */
#include "format/json_scan.h"

#include "base/text/hex_digit.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

/* jansson has the same limit. */
#define DEPTH_MAX 2048
#define REPLACEMENT 0xfffd
#define INLINE static inline __attribute__((always_inline))
#define RARELY(condition) __builtin_expect(condition, 0)

#ifdef __SSE2__
/* Return a bit for each quote and backslash in the 16 bytes from p on. */
INLINE unsigned
vector_specials(const uint8_t *p)
{
	__m128i v = _mm_loadu_si128((const void *)p);

	return (
	    (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(v, _mm_set1_epi8('"')) |
		_mm_cmpeq_epi8(v, _mm_set1_epi8('\\'))));
}
#endif

/* Return the first quote or backslash from p on, or else `end`. */
INLINE const uint8_t *
find_special(const uint8_t *p, const uint8_t *end)
{
#ifdef __SSE2__
	for (; end - p >= (ptrdiff_t)sizeof(__m128i); p += sizeof(__m128i)) {
		unsigned mask = vector_specials(p);

		if (mask != 0)
			return (p + (unsigned)__builtin_ctz(mask));
	}
#endif
	while (p < end && *p != '"' && *p != '\\')
		p++;
	return (p);
}

INLINE const uint8_t *
string_end(const uint8_t *p, const uint8_t *end, bool *has_escapes)
{
	*has_escapes = false;
	for (p++; (p = find_special(p, end)) < end && *p != '"'; p += 2) {
		*has_escapes = true;
		if (p + 1 == end)
			return (end);
	}
	return (p);
}

const uint8_t *
bk_json_string_end(const uint8_t *quote, const uint8_t *end)
{
	return (string_end(quote, end, &(bool){false}));
}

/* Return the value of the escape at p if it has this letter and `n` digits, or -1. */
static long
hex_escape(const uint8_t *p, const uint8_t *end, char letter, int n)
{
	uint32_t value = 0;

	if (end - p < 2 + n || p[0] != '\\' || p[1] != (uint8_t)letter)
		return (-1);
	for (p += 2; n-- > 0; p++) {
		int digit = bk_hex_digit(*p);

		if (digit == -1)
			return (-1);
		value = value << 4 | (uint32_t)digit;
	}
	/* Eight digits may overflow a 32-bit long. */
	return (value <= INT32_MAX ? (long)value : -1);
}

bool
bk_json_has_hex_escape(uint8_t byte)
{
	return (byte < ' ' || byte > '~' || byte == '"' || byte == '\\');
}

static void
put_utf8(long c, uint8_t **out)
{
	static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
	int more = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);

	*(*out)++ = (uint8_t)(lead[more] | c >> (6 * more));
	while (more-- > 0)
		*(*out)++ = (uint8_t)(0x80 | ((c >> (6 * more)) & 0x3f));
}

/* Decode the escape at p, advance *out, and return the length of the escape. */
static size_t
decode_escape(const uint8_t *p, const uint8_t *end, uint8_t **out)
{
	static const uint8_t bytes[UINT8_MAX + 1] = {['"'] = '"',
	    ['\\'] = '\\',
	    ['/'] = '/',
	    ['b'] = '\b',
	    ['f'] = '\f',
	    ['n'] = '\n',
	    ['r'] = '\r',
	    ['t'] = '\t'};
	long c, low;

	if (end - p > 1 && bytes[p[1]] != 0) {
		*(*out)++ = bytes[p[1]];
		return (2);
	}
	if ((c = hex_escape(p, end, 'u', 4)) == -1) {
		bool is_byte = (c = hex_escape(p, end, 'x', 2)) != -1 &&
		    bk_json_has_hex_escape((uint8_t)c);

		*(*out)++ = is_byte ? (uint8_t)c : '\\';
		return (is_byte ? 4 : 1);
	}
	if (c >= 0xd800 && c < 0xdc00 &&
	    (low = hex_escape(p + 6, end, 'u', 4)) >= 0xdc00 && low < 0xe000)
		c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
	else if (c >= 0xd800 && c < 0xe000)
		c = REPLACEMENT;
	put_utf8(c, out);
	return (c >= 0x10000 ? 12 : 6);
}

size_t
bk_json_unescape(struct bk_bytes text, uint8_t *out)
{
	const uint8_t *p = text.data, *end = p + text.len;
	uint8_t *to = out;

	while (p < end) {
		const uint8_t *escape;
		size_t len;

		if (*p == '\\') {
			p += decode_escape(p, end, &to);
			continue;
		}
		escape = memchr(p, '\\', (size_t)(end - p));
		len = (size_t)((escape != nullptr ? escape : end) - p);
		memmove(to, p, len);
		to += len;
		p += len;
	}
	return ((size_t)(to - out));
}

size_t
bk_json_escape_length(struct bk_bytes text, size_t *decoded)
{
	uint8_t value[4] = {0}, *end = value;
	size_t len = decode_escape(text.data, text.data + text.len, &end);

	*decoded = (size_t)(end - value);
	return (len);
}

/* Like decode_escape(), with the escapes that Go and Python also write. */
static size_t
decode_logfmt_escape(const uint8_t *p, const uint8_t *end, uint8_t **out)
{
	long c = hex_escape(p, end, 'U', 8);

	if (c >= 0x80 && c <= 0x10ffff && (c < 0xd800 || c >= 0xe000)) {
		put_utf8(c, out);
		return (10);
	}
	if (end - p < 2 || (p[1] != 'a' && p[1] != 'v' && p[1] != '\''))
		return (decode_escape(p, end, out));
	*(*out)++ = p[1] == 'a' ? '\a' : p[1] == 'v' ? '\v' : '\'';
	return (2);
}

size_t
bk_logfmt_unescape(struct bk_bytes text, uint8_t *out)
{
	const uint8_t *p = text.data, *end = p + text.len;
	uint8_t *to = out;

	while (p < end)
		if (*p == '\\')
			p += decode_logfmt_escape(p, end, &to);
		else
			*to++ = *p++;
	return ((size_t)(to - out));
}

bool
bk_json_has_valid_escapes(struct bk_bytes text)
{
	const uint8_t *p = text.data, *end = p + text.len;
	uint8_t space[4] = {0};

	for (size_t len;
	     p < end && (p = memchr(p, '\\', (size_t)(end - p))) != NULL;
	     p += len) {
		long c = hex_escape(p, end, 'u', 4);
		bool is_surrogate = c >= 0xd800 && c < 0xe000;

		len = decode_escape(p, end, &(uint8_t *){space});
		if (len != (is_surrogate ? 12 : c != -1 ? 6 : 2))
			return (false);
	}
	return (true);
}

/* Move *p past white space. Return the next byte, or 0 at the end. */
INLINE uint8_t
peek(const uint8_t **p, const uint8_t *end)
{
	for (; *p < end; ++*p)
		if (__builtin_expect(**p > ' ', 1) ||
		    (**p != ' ' && **p != '\t' && **p != '\n' && **p != '\r'))
			return (**p);
	return (0);
}

/* The skip_*() functions return the end of what they skip, or NULL if it is malformed. */

INLINE const uint8_t *
skip_digits(const uint8_t *p, const uint8_t *end)
{
	const uint8_t *first = p;

#ifdef __SSE2__
	/* The processor would mispredict the end of the loop below. */
	if (end - p >= (ptrdiff_t)sizeof(__m128i)) {
		__m128i v = _mm_loadu_si128((const void *)p);
		unsigned others = (unsigned)_mm_movemask_epi8(
		    _mm_cmplt_epi8(v, _mm_set1_epi8('0')) |
		    _mm_cmpgt_epi8(v, _mm_set1_epi8('9')));

		if ((others & 1) != 0)
			return (nullptr);
		if (others != 0)
			return (p + (unsigned)__builtin_ctz(others));
	}
#endif
	while (p < end && *p >= '0' && *p <= '9')
		p++;
	return (p > first ? p : NULL);
}

static const uint8_t *
skip_word(const uint8_t *p, const uint8_t *end)
{
	static const char *const words[] = {"true", "false", "null", "NaN",
	    "Infinity", "-Infinity"};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		const uint8_t *at = p;
		const char *word = words[i];

		for (; *word != '\0' && at < end && *at == (uint8_t)*word;
		     word++)
			at++;
		if (*word == '\0')
			return (at);
	}
	return (NULL);
}

INLINE const uint8_t *
skip_scalar(const uint8_t *start, const uint8_t *end)
{
	const uint8_t *p = start;

	if (*p == '"') {
		p = string_end(p, end, &(bool){false});
		return (p < end ? p + 1 : NULL);
	}
	p += *p == '-';
	if ((p = p < end && *p == '0' ? p + 1 : skip_digits(p, end)) == NULL)
		return (skip_word(start, end));
	if (p < end && *p == '.' && (p = skip_digits(p + 1, end)) == NULL)
		return (NULL);
	if (p == end || (*p != 'e' && *p != 'E'))
		return (p);
	p++;
	return (skip_digits(p + (p < end && (*p == '+' || *p == '-')), end));
}

/* Skip what programs write in place of an absent or masked value. */
static const uint8_t *
skip_placeholder(const uint8_t *p, const uint8_t *end)
{
	if (*p == ',' || *p == '}' || *p == ']')
		return (p);
	if (*p != '*')
		return (*p == '-' ? p + 1 : NULL);
	while (p < end && *p == '*')
		p++;
	return (p);
}

INLINE const uint8_t *
skip_simple(const uint8_t *start, const uint8_t *end, bool is_lenient)
{
	const uint8_t *p = skip_scalar(start, end);

	return (p == NULL && is_lenient ? skip_placeholder(start, end) : p);
}

/* Skip what precedes a value inside the brackets that `closer` ends: a comma, unless the
 * value is the first, and in an object its key. */
INLINE const uint8_t *
skip_to_value(const uint8_t *p, const uint8_t *end, uint8_t closer,
    bool has_begun, struct bk_json_member *m)
{
	if (has_begun && *p++ != ',')
		return (NULL);
	if (closer == '}') {
		if (peek(&p, end) != '"')
			return (NULL);
		m->key.data = p + 1;
		if ((p = string_end(p, end, &m->key_has_escapes)) == end)
			return (NULL);
		m->key.len = (size_t)(p++ - m->key.data);
		if (peek(&p, end) != ':')
			return (NULL);
		p++;
	}
	return (peek(&p, end) != 0 ? p : NULL);
}

INLINE uint8_t
closer_of(uint8_t c)
{
	return (c == '{' ? '}' : c == '[' ? ']' : 0);
}

/* Set *flaw to the start of each value in turn. This function does not recurse, because the
 * stack of a fiber is small. */
static __attribute__((noinline)) const uint8_t *
skip_nested(const uint8_t *p, const uint8_t *end, bool is_lenient,
    const uint8_t **flaw)
{
	uint8_t closers[DEPTH_MAX - 1];
	struct bk_json_member m;
	size_t depth = 0;

	for (;;) {
		bool opens = closer_of(*p) != 0;

		*flaw = p;
		if (opens && depth == sizeof(closers))
			return (NULL);
		if (opens)
			closers[depth++] = closer_of(*p++);
		else if ((p = skip_simple(p, end, is_lenient)) == NULL)
			return (NULL);
		/* cppcheck-suppress uninitvar ; the first `depth` are set. */
		for (; depth > 0 && peek(&p, end) == closers[depth - 1]; p++) {
			depth--;
			opens = false;
		}
		if (depth == 0)
			return (p);
		if (p == end ||
		    (p = skip_to_value(p, end, closers[depth - 1], !opens,
			 &m)) == NULL)
			return (NULL);
	}
}

struct bk_json_scan
bk_json_scan(struct bk_bytes text)
{
	const uint8_t *p = text.data, *end = text.len > 0 ? p + text.len : p;
	uint8_t closer = closer_of(peek(&p, end));

	return ((struct bk_json_scan){closer != 0 ? p + 1 : end, end,
	    .closer = closer});
}

bool
bk_json_next(struct bk_json_scan *s, struct bk_json_member *m)
{
	const uint8_t *p = s->at, *end = s->end, *value;
	uint8_t c = peek(&p, end);

	s->at = end;
	if (c == 0)
		return (false);
	if (c == s->closer) {
		p++;
		(void)peek(&p, end);
		s->is_valid = p == end;
		return (false);
	}
	*m = (struct bk_json_member){0};
	if ((value = skip_to_value(p, end, s->closer, s->has_begun, m)) ==
		NULL ||
	    (p = closer_of(*value) != 0 ?
		    skip_nested(value, end, false, &(const uint8_t *){0}) :
		    skip_scalar(value, end)) == NULL)
		return (false);
	m->value = (struct bk_bytes){value, (size_t)(p - value)};
	s->at = p;
	s->has_begun = true;
	return (true);
}

/* Return whether a value whose last byte is `c` cannot continue. */
INLINE bool
ends_value(uint8_t c)
{
	return (c == '"' || c == '}' || c == ']' || c == 'e' || c == 'l');
}

/* Visits the quotes and backslashes of a text. Finding a block of them at once is faster than
 * find_special(), whose every search must wait for the previous one. */
struct specials {
	const uint8_t *start, *block, *end;
	uint64_t unvisited; /* One bit for each byte of the block. */
};

constexpr ptrdiff_t BLOCK = 64;

#ifdef __SSE2__
INLINE uint64_t
block_specials(const uint8_t *p)
{
	return (vector_specials(p) | vector_specials(p + 16) << 16 |
	    (uint64_t)(vector_specials(p + 32) | vector_specials(p + 48) << 16)
		<< 32);
}
#endif

INLINE void
load_block(struct specials *s, const uint8_t *block)
{
	ptrdiff_t len = s->end - block;

	s->block = block;
#ifdef __SSE2__
	if (__builtin_expect(len >= BLOCK, 1)) {
		s->unvisited = block_specials(block);
		return;
	}
	/* The last block is loaded together with the bytes before it. */
	if (s->end - s->start >= BLOCK) {
		s->unvisited = block_specials(s->end - BLOCK) >> (BLOCK - len);
		return;
	}
#endif
	len = len < BLOCK ? len : BLOCK;
	s->unvisited = 0;
	for (const uint8_t *p = block;
	     (p = find_special(p, block + len)) < block + len; p++)
		s->unvisited |= UINT64_C(1) << (p - block);
}

/* Return the next quote or backslash, or else the end. */
INLINE const uint8_t *
next_special(struct specials *s)
{
	const uint8_t *p;

	while (RARELY(s->unvisited == 0)) {
		if (s->end - s->block <= BLOCK)
			return (s->end);
		load_block(s, s->block + BLOCK);
	}
	p = s->block + (unsigned)__builtin_ctzll(s->unvisited);
	s->unvisited &= s->unvisited - 1;
	return (p);
}

size_t
bk_json_next_plain(struct bk_json_scan *s, const bool initials[UINT8_MAX + 1],
    struct bk_json_member *members, size_t max)
{
	/* The brace or comma before the next member. */
	const uint8_t *p = s->at - !s->has_begun, *end = s->end, *first = p;
	struct specials specials = {.start = p, .end = end};
	struct bk_json_member *m = members;
	const uint8_t *limit; /* No key ends beyond it. */

	if (end - p < 8 || max == 0 || (s->has_begun && *p != ','))
		return (0);
	limit = end - 4;
	load_block(&specials, p);
	while (p < limit) {
		const uint8_t *key = p + 2, *key_end, *value, *next;

		if (RARELY(p[1] != '"')) {
			if (memcmp(p + 1, " \"", 2) != 0)
				break;
			key++;
		}
		(void)next_special(&specials);
		key_end = next_special(&specials);
		if (RARELY(key_end > limit || memcmp(key_end, "\":", 2) != 0))
			break;
		value = key_end + 2;
		if (*value == '"' || (*value == ' ' && *++value == '"')) {
			(void)next_special(&specials);
			next = next_special(&specials);
			if (RARELY(next == end || *next++ != '"'))
				break;
		} else if ((next = skip_scalar(value, end)) == nullptr) {
			break;
		}
		if (RARELY(next == end))
			break;
		if (RARELY(*next != ',')) {
			if (*next != '}')
				break;
			limit = first; /* This member is the last. */
		}
		p = next;
		if (RARELY(initials[*key])) {
			m->key =
			    (struct bk_bytes){key, (size_t)(key_end - key)};
			m->key_has_escapes = false;
			m->value =
			    (struct bk_bytes){value, (size_t)(p - value)};
			if (++m == members + max)
				break;
		}
	}
	if (p != first) {
		s->at = p;
		s->has_begun = true;
	}
	return ((size_t)(m - members));
}

bool
bk_json_next_lenient(struct bk_json_scan *s, struct bk_json_member *m)
{
	const uint8_t *p = s->at, *end = s->end, *value, *flaw;
	uint8_t c = peek(&p, end);

	m->key = m->value = (struct bk_bytes){0};
	if (c != 0 && c == s->closer) {
		s->at = p + 1;
		s->flaw = NULL;
		return (false);
	}
	if (c == 0 ||
	    (value = skip_to_value(p, end, s->closer, s->has_begun, m)) ==
		NULL) {
		s->flaw = p;
		return (false);
	}
	flaw = value;
	p = closer_of(*value) != 0 ? skip_nested(value, end, true, &flaw) :
				     skip_simple(value, end, true);
	if (p != NULL) {
		m->value = (struct bk_bytes){value, (size_t)(p - value)};
		c = peek(&p, end);
		if (c == ',' || c == s->closer ||
		    (p == end && ends_value(value[m->value.len - 1]))) {
			s->at = p;
			s->has_begun = true;
			return (true);
		}
	}
	s->flaw = flaw;
	m->value = (struct bk_bytes){value, (size_t)(end - value)};
	return (false);
}

uint8_t
bk_json_token(struct bk_bytes *rest, struct bk_bytes *string)
{
	static const bool is_token[UINT8_MAX + 1] = {['"'] = true,
	    ['{'] = true,
	    ['}'] = true,
	    ['['] = true,
	    [']'] = true,
	    [','] = true,
	    [':'] = true};
	const uint8_t *p = rest->data, *end = p + rest->len, *last;

	while (p < end && !is_token[*p])
		p++;
	last = p < end && *p == '"' ? bk_json_string_end(p, end) : p;
	if (last == end)
		return (0);
	if (*p == '"')
		*string = (struct bk_bytes){p + 1, (size_t)(last - p - 1)};
	*rest = (struct bk_bytes){last + 1, (size_t)(end - last - 1)};
	return (*p);
}

const uint8_t *
bk_json_object_end(struct bk_bytes text)
{
	struct bk_bytes string;
	size_t depth = 0;

	for (uint8_t c; (c = bk_json_token(&text, &string)) != 0;)
		if ((depth += (size_t)((c == '{') - (c == '}'))) == 0)
			return (text.data);
	return (NULL);
}
