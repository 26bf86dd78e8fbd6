/* mark.c - samples, hashes and compares ranges of files. */
#include "bk-add/bk-ship/content/mark.h"

#include <ctype.h>
#include <sys/param.h>

void
sample_append(struct sample *s, struct bk_bytes bytes)
{
	size_t added = MIN(bytes.len, SAMPLE_MAX);
	size_t kept = MIN(s->len, SAMPLE_MAX - added);

	if (added == 0)
		return;
	if (kept < s->len)
		memmove(s->data, s->data + s->len - kept, kept);
	memcpy(s->data + kept, bytes.data + bytes.len - added, added);
	s->len = kept + added;
	s->end += (int64_t)bytes.len;
}

bool
sample_read(struct sample *s, struct content *c, int64_t start, int64_t end)
{
	s->end = end;
	s->len = (size_t)MAX(0, MIN(end - start, SAMPLE_MAX));
	return (content_read(c, s->data, s->len, end - (int64_t)s->len) ==
	    (ssize_t)s->len);
}

bool
mark_covers(const struct mark *m, int64_t offset)
{
	int64_t at = offset - (m->end - m->len);

	return (at >= 0 && at < m->len &&
	    (m->blind >> (at / howmany(m->len, MARK_BLOCKS)) & 1) == 0);
}

uint64_t
mark_hash_covered(const struct mark *m, const uint8_t *data,
    const struct bk_encrypt_key *key)
{
	size_t len = (size_t)m->len, block = howmany(len, MARK_BLOCKS);
	uint8_t covered[SAMPLE_MAX];

	if (m->blind == 0)
		return (mark_hash((struct bk_bytes){data, len}, key));
	memcpy(covered, data, len);
	for (size_t at = 0; at < len; at += block)
		if ((m->blind >> (at / block) & 1) != 0)
			memset(covered + at, 0, MIN(block, len - at));
	return (mark_hash((struct bk_bytes){covered, len}, key));
}

struct mark
mark_of(const struct sample *s, const struct bk_encrypt_key *key)
{
	return ((struct mark){s->end, (int64_t)s->len,
	    mark_hash((struct bk_bytes){s->data, s->len}, key), 0});
}

bool
mark_matches(const struct mark *m, struct content *c,
    const struct bk_encrypt_key *key)
{
	struct sample s;

	return (m->len == 0 ||
	    (sample_read(&s, c, m->end - m->len, m->end) &&
		mark_hash_covered(m, s.data, key) == m->hash));
}

static bool
has_sample(struct content *c, const struct sample *s)
{
	struct sample found;

	return (sample_read(&found, c, s->end - (int64_t)s->len, s->end) &&
	    memcmp(found.data, s->data, s->len) == 0);
}

bool
mark_is_repeated(const struct mark *head, struct content *c, int64_t end)
{
	struct sample s, before;
	int64_t start;

	if (end <= head->end)
		return (true);
	if (!sample_read(&s, c, head->end, end))
		return (false);
	s.end -= head->len;
	if (head->blind == 0 || head->len == 0)
		return (has_sample(c, &s));
	/* Lines that differ only under a mask look the same to every mark. */
	start = s.end - (int64_t)s.len;
	if (!sample_read(&before, c, start, s.end))
		return (false);
	for (size_t i = 0; i < s.len; i++) {
		int64_t column =
		    (start + (int64_t)i - (head->end - head->len)) % head->len;

		if (s.data[i] != before.data[i] &&
		    mark_covers(head, head->end - head->len + column))
			return (false);
	}
	return (true);
}

bool
mark_is_prefix(struct content *prefix, int64_t size, struct content *c)
{
	struct sample s;

	return (sample_read(&s, prefix, 0, MIN(size, SAMPLE_MAX)) &&
	    has_sample(c, &s) && sample_read(&s, prefix, 0, size) &&
	    has_sample(c, &s));
}

static bool
differs_at(struct content *a, struct content *b, int64_t offset, size_t len)
{
	uint8_t x[SAMPLE_MAX], y[SAMPLE_MAX];
	ssize_t n = content_read(a, x, len, offset);

	return (n > 0 && (n = content_read(b, y, (size_t)n, offset)) > 0 &&
	    memcmp(x, y, (size_t)n) != 0);
}

bool
mark_differs(struct content *a, struct content *b, int64_t size)
{
	size_t len = (size_t)MIN(size, SAMPLE_MAX);

	return (differs_at(a, b, 0, len) ||
	    differs_at(a, b, size - (int64_t)len, len));
}

bool
mark_is_series(struct bk_bytes a, struct bk_bytes b)
{
	for (size_t i = 0; i < MIN(a.len, b.len); i++) {
		if (isdigit(a.data[i]) && isdigit(b.data[i]))
			return (true);
		if (a.data[i] != b.data[i])
			break;
	}
	return (false);
}

bool
mark_starts_series(const struct mark *head, struct content *c)
{
	uint8_t data[2 * SAMPLE_MAX];
	size_t len = (size_t)head->len;
	ssize_t n = content_read(c, data, 2 * len, head->end - head->len);
	struct bk_bytes first = {data, len},
			next = {data + len,
			    n > head->len ? (size_t)n - len : 0};

	return (mark_is_series(first, next) &&
	    memcmp(first.data, next.data, next.len) != 0);
}

int64_t
mark_first_difference(struct content *a, struct content *b)
{
	uint8_t x[SAMPLE_MAX], y[SAMPLE_MAX];
	int64_t offset = 0;
	ssize_t n;

	while (offset < HEADER_MAX &&
	    (n = content_read(a, x, sizeof(x), offset)) > 0 &&
	    (n = content_read(b, y, (size_t)n, offset)) > 0)
		for (ssize_t i = 0; i < n; i++, offset++)
			if (x[i] != y[i])
				return (offset);
	return (-1);
}
