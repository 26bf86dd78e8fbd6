/*
 * sorted_texts.c - a binary search for the last text that does not sort after the rest of the
 * payload. Every text that begins the rest is that text, or a prefix of it.
 */
#include "bk-read/match/sorted_texts.h"

#include "base/xalloc.h"
#include "bk-read/match/literal.h"
#include "bk-read/match/words.h"

#include <stdlib.h>
#include <sys/param.h>

struct sorted_text {
	struct bk_bytes bytes;
	/* The longest text that is a proper prefix of this one, or NULL. */
	const struct sorted_text *prefix;
};

/* Returns the byte by which a text sorts at the offset `i`, or -1 at its end. */
static inline int
key_at(const struct sorted_texts *s, struct bk_bytes text, size_t i)
{
	if (i == text.len)
		return (-1);
	return (s->ignore_case ? literal_lower(text.data[i]) : text.data[i]);
}

/* Returns the length of the common prefix, which is known to be at least `i`. */
static size_t
common_length(const struct sorted_texts *s, struct bk_bytes a,
    struct bk_bytes b, size_t i)
{
	constexpr size_t step = sizeof(uint64_t);
	size_t n = MIN(a.len, b.len);

	while (i + step <= n && memcmp(a.data + i, b.data + i, step) == 0)
		i += step;
	while (i < n && key_at(s, a, i) == key_at(s, b, i))
		i++;
	return (i);
}

static int
compare_texts(const void *first, const void *second, void *s)
{
	const struct sorted_text *a = first, *b = second;
	size_t i = common_length(s, a->bytes, b->bytes, 0);

	return (key_at(s, a->bytes, i) - key_at(s, b->bytes, i));
}

void
sorted_texts_add(struct sorted_texts *s, struct bk_bytes text)
{
	XARRAY_GROW(s->texts, s->n);
	s->texts[s->n++] = (struct sorted_text){.bytes = text};
}

void
sorted_texts_finish(struct sorted_texts *s)
{
	if (s->n > 1)
		qsort_r(s->texts, s->n, sizeof(*s->texts), compare_texts, s);
	for (size_t i = 1; i < s->n; i++) {
		struct sorted_text *t = &s->texts[i];
		const struct sorted_text *p = t - 1;
		size_t longest = MIN(common_length(s, p->bytes, t->bytes, 0),
		    t->bytes.len - 1);

		while (p != nullptr && p->bytes.len > longest)
			p = p->prefix;
		t->prefix = p;
	}
}

bool
sorted_texts_match_at(const struct sorted_texts *s, struct bk_bytes payload,
    size_t at)
{
	struct bk_bytes rest = {payload.data + at, payload.len - at};
	const struct sorted_text *below = nullptr;
	/* How many bytes the rest shares with the texts just outside the range. */
	size_t shared_below = 0, shared_above = 0;

	for (size_t low = 0, high = s->n; low < high;) {
		size_t middle = (low + high) / 2;
		struct bk_bytes text = s->texts[middle].bytes;
		size_t shared = common_length(s, text, rest,
		    MIN(shared_below, shared_above));

		if (key_at(s, text, shared) <= key_at(s, rest, shared)) {
			below = &s->texts[middle];
			shared_below = shared;
			low = middle + 1;
		} else {
			shared_above = shared;
			high = middle;
		}
	}
	for (; below != nullptr; below = below->prefix)
		if (below->bytes.len <= shared_below &&
		    words_may_end(payload, at + below->bytes.len))
			return (true);
	return (false);
}

void
sorted_texts_fini(struct sorted_texts *s)
{
	free(s->texts);
}
