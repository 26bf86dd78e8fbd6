/* names.c - finds the stamps in the names of rotated files. */
#include "bk-add/bk-ship/source/names.h"

#include "bk-add/bk-ship/content/mark.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS "0123456789"
#define COUNTER_DIGITS_MAX 3
#define DATE_DIGITS_MIN 6
/* A run of this many hexadecimal digits is a time or a unique id. */
#define HEX_DIGITS_MIN 16

/* A name, reduced to its shape. */
struct shape {
	char text[4 * NAME_MAX + 8];
	size_t digits; /* The number of characters in its stamps. */
	bool has_word; /* True if it has letters that belong to no stamp. */
};

size_t
names_plain_length(const char *name)
{
	static const char *const suffixes[] = {".gz", ".zst", ".zstd", ".bz2",
	    ".xz", ".lz4", ".lz", ".lzo", ".lzma", ".Z", ".zip", ".br"};
	const char *suffix = strrchr(name, '.');

	/* After a TAI64N time, a letter shows whether the file is processed. */
	if (*name == '@' && suffix != NULL && strlen(suffix) == 2)
		return ((size_t)(suffix - name));

	for (size_t i = 0;
	     suffix != NULL && i < sizeof(suffixes) / sizeof(*suffixes); i++)
		if (strcmp(suffix, suffixes[i]) == 0)
			return ((size_t)(suffix - name));
	return (strlen(name));
}

bool
names_has_compression_suffix(const char *name)
{
	return (name[names_plain_length(name)] != '\0');
}

bool
names_is_compressed(const char *name, const char *plain)
{
	size_t len = names_plain_length(name);

	return (name[len] != '\0' && len == strlen(plain) &&
	    strncmp(name, plain, len) == 0);
}

static bool
is_letter(char c)
{
	return (isalpha((unsigned char)c) || (unsigned char)c > 127);
}

/* Return whether the `len` letters at `word` can be part of a date. */
static bool
is_date_word(const char *word, size_t len)
{
	static const char *const words[] = {"january", "february", "march",
	    "april", "may", "june", "july", "august", "september", "october",
	    "november", "december", "monday", "tuesday", "wednesday",
	    "thursday", "friday", "saturday", "sunday", "am", "pm", "utc", "t",
	    "z"};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if ((len == 3 || len == strlen(words[i])) &&
		    strncasecmp(word, words[i], len) == 0)
			return (true);
	return (false);
}

/* Reduce the first `len` bytes of `name` to their shape. */
static void
reduce(const char *name, size_t len, struct shape *s)
{
	char copy[NAME_MAX + 1], *out = s->text;
	bool after_word = false;
	size_t n;

	*s = (struct shape){0};
	(void)snprintf(copy, sizeof(copy), "%.*s", (int)len, name);
	for (const char *at = copy; *at != '\0'; at += n) {
		if ((n = strspn(at, DIGITS "abcdef")) >= HEX_DIGITS_MIN) {
			s->digits += n;
			out = mempcpy(out, "/x", 2);
			continue;
		}
		/* A short number right after a word, as in "web1", is part of
		 * the word. */
		if ((n = strspn(at, DIGITS)) > (after_word ? 2 : 0)) {
			s->digits += n;
			*out++ = '/';
			*out++ = (char)('a' + (n > COUNTER_DIGITS_MAX ? n : 0));
			after_word = false;
			continue;
		}
		while (is_letter(at[n]))
			n++;
		if (n > 0 && is_date_word(at, n)) {
			out = mempcpy(out, "/w", 2);
			continue;
		}
		s->has_word |= after_word = n > 0;
		n += n == 0;
		out = mempcpy(out, at, n);
	}
}

size_t
names_stem_length(const char *name)
{
	const char *dot = strrchr(name, '.');

	return (
	    dot != NULL && dot != name ? (size_t)(dot - name) : strlen(name));
}

uint64_t
names_extension(const char *name, size_t len)
{
	const char *dot = memrchr(name, '.', len);
	struct shape s = {0};

	if (dot == NULL || dot == name)
		return (0);
	len -= (size_t)(dot - name);
	reduce(dot, len, &s);
	return (s.has_word ?
		mark_hash((struct bk_bytes){(const uint8_t *)dot, len}, NULL) |
		    1 :
		0);
}

bool
names_is_separator(char c)
{
	return (c != '\0' && !is_letter(c) && !isdigit((unsigned char)c));
}

bool
names_differ_in_numbers(const char *a, const char *b, const char *base)
{
	const char *a_end = a + names_plain_length(a),
		   *b_end = b + names_plain_length(b);
	size_t len = strlen(base);

	if (strncmp(a, base, len) != 0 || strncmp(b, base, len) != 0 ||
	    !names_is_separator(a[len]))
		return (false);
	for (a += len, b += len; a < a_end && b < b_end;) {
		size_t m = strspn(a, DIGITS), n = strspn(b, DIGITS);

		if ((m == 0 || n == 0) && *a != *b)
			return (false);
		a += m + (m == 0);
		b += n + (n == 0);
	}
	return (a == a_end && b == b_end);
}

/* Return whether `name` starts with `len` bytes of `base` and a separator. */
static bool
extends(const char *name, const char *base, size_t len)
{
	return (strncmp(name, base, len) == 0 && names_is_separator(name[len]));
}

enum relation
names_relation(const char *name, const char *base)
{
	size_t whole = strlen(base), stem = names_stem_length(base);
	size_t len = names_plain_length(name);
	struct shape s;

	if (*name == '@' && len > HEX_DIGITS_MIN &&
	    strspn(name + 1, DIGITS "abcdef") == len - 1)
		return (strcmp(base, "current") == 0 ? RELATION_LIKELY :
						       RELATION_NONE);
	if (!extends(name, base, stem) || strcmp(name, base) == 0)
		return (RELATION_NONE);
	if (extends(name, base, whole)) {
		reduce(name + whole, len > whole ? len - whole : 0, &s);
		if (s.has_word)
			return (RELATION_REMOTE);
		return (s.digits >= DATE_DIGITS_MIN ||
			    names_counter(name, base) >= 0 ?
			RELATION_EVIDENT :
			RELATION_POSSIBLE);
	}
	if (names_extension(base, whole) == 0)
		return (RELATION_NONE);
	if (len > whole &&
	    strncmp(name + len - (whole - stem), base + stem, whole - stem) ==
		0)
		len -= whole - stem;
	reduce(name + stem, len > stem ? len - stem : 0, &s);
	if (s.has_word)
		return (RELATION_NONE);
	return (
	    s.digits >= DATE_DIGITS_MIN ? RELATION_LIKELY : RELATION_POSSIBLE);
}

uint64_t
names_shape(const char *name, const char *const bases[2])
{
	size_t len = names_plain_length(name), literal = 0;
	struct shape s;
	uint64_t hash;

	for (size_t i = 0; i < 4; i++) {
		const char *base = bases[i / 2];
		size_t n = i % 2 == 0 ? strlen(base) : names_stem_length(base);

		if (n > literal && n <= len &&
		    (extends(name, base, n) ||
			(n == len && strncmp(name, base, n) == 0)))
			literal = n;
	}
	reduce(name + literal, len - literal, &s);
	hash =
	    mark_hash((struct bk_bytes){(const uint8_t *)name, literal}, NULL) +
	    2 * mark_hash(bk_text_bytes(s.text), NULL);
	return (s.digits > 0 ? hash | 1 : hash << 2 | 2);
}

bool
names_are_siblings(const char *a, const char *b)
{
	size_t a_len = names_plain_length(a), b_len = names_plain_length(b);
	size_t at = 0, a_digits, b_digits;
	bool follows_separator, are_counters;

	/* Find the start of the first number in which the names differ. */
	while (at < a_len && at < b_len && a[at] == b[at])
		at++;
	while (at > 0 && isdigit((unsigned char)a[at - 1]))
		at--;
	a_digits = strspn(a + at, DIGITS);
	b_digits = strspn(b + at, DIGITS);
	follows_separator = at > 0 && names_is_separator(a[at - 1]);
	are_counters = a_digits > 0 && a_digits <= COUNTER_DIGITS_MAX &&
	    b_digits > 0 && b_digits <= COUNTER_DIGITS_MAX;
	if (!follows_separator || !are_counters)
		return (false);
	return (a_len - a_digits == b_len - b_digits &&
	    memcmp(a + at + a_digits, b + at + b_digits,
		a_len - at - a_digits) == 0);
}

bool
names_is_series(uint64_t shape)
{
	return ((shape & 1) != 0);
}

bool
names_is_crash_remnant(const char *name)
{
	return (
	    *name == '@' && strcmp(name + names_plain_length(name), ".u") == 0);
}

long
names_counter(const char *name, const char *base)
{
	size_t at = strlen(base) + 1, n;

	if (!extends(name, base, at - 1) || name[at - 1] != '.')
		return (-1);
	n = strspn(name + at, DIGITS);
	return (n > 0 && n <= COUNTER_DIGITS_MAX &&
		    at + n == names_plain_length(name) ?
		strtol(name + at, NULL, 10) :
		-1);
}
