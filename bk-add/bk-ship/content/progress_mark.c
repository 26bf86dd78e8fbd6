/* progress_mark.c - masks a copy of the bytes around a sample, and marks what remains. */
#include "bk-add/bk-ship/content/progress_mark.h"

#include "bk-add/writer/rules/line_rules.h"

#include <sys/param.h>

/* With this limit, a mask costs a mark at most seven further bytes on each side. */
#define MASKED_LEN_MAX ((size_t)8 * MARK_BLOCKS)
/* How far to look for the ends of a line or for unmasked bytes, at first and at most. */
#define CONTEXT_MIN SAMPLE_MAX
#define CONTEXT_MAX (1 << 20)

/* The masked bytes of a file from the offset `start` on. */
struct view {
	int64_t start;
	const uint8_t *data;
};

static bool
is_inherited_secret(const struct inherited *from, int64_t offset)
{
	/* Lines that were omitted after the last entry are read again. */
	int64_t end =
	    MAX(from->stored_end, rules_have_omit() ? from->seen_end : 0);

	return (offset < end && !mark_covers(&from->head, offset) &&
	    !mark_covers(&from->last, offset));
}

/* Mask the sample and up to `before` and `after` more bytes. The view is valid until the
 * next call. */
static struct view
view_of(const struct progress *p, const struct sample *s, struct content *c,
    int64_t before, size_t after)
{
	static uint8_t text[CONTEXT_MAX + SAMPLE_MAX];
	int64_t first = p->head.end - p->head.len,
		start = s->end - (int64_t)s->len;
	size_t len = (size_t)MAX(0, MIN(before, start - first));
	ssize_t n = 0;

	if (len > 0 &&
	    (c == NULL ||
		content_read(c, text, len, start - (int64_t)len) !=
		    (ssize_t)len))
		len = 0;
	start -= (int64_t)len;
	memcpy(text + len, s->data, s->len);
	len += s->len;
	if (after > 0)
		n = content_read(c, text + len, after, s->end);
	if (rules_have_mask())
		rules_mask_sample(text, len + (size_t)MAX(n, 0),
		    start <= first);
	for (size_t i = 0; i < len; i++)
		if (is_inherited_secret(&p->inherited, start + (int64_t)i))
			text[i] = MASK_BYTE;
	return ((struct view){start, text});
}

/* Masks and delimiters are alike in all files, so they cannot identify one. */
static bool
is_distinctive(uint8_t byte)
{
	return (
	    byte != MASK_BYTE && byte != '\n' && byte != '\r' && byte != '\0');
}

static struct mark
mark_range(struct view v, int64_t end, size_t len,
    const struct bk_encrypt_key *key)
{
	const uint8_t *data = v.data + (end - v.start) - len;
	struct mark m = {.end = end, .len = (int64_t)len};
	bool has_content = false;

	for (size_t i = 0; i < len; i++)
		if (data[i] == MASK_BYTE)
			m.blind |= UINT64_C(1)
			    << (i / howmany(len, MARK_BLOCKS));
	for (size_t i = 0; i < len && !has_content; i++)
		has_content = is_distinctive(data[i]) &&
		    mark_covers(&m, end - (int64_t)(len - i));
	if (m.blind != 0 && !has_content)
		m.blind = UINT64_MAX;
	m.hash = mark_hash_covered(&m, data, key);
	return (m);
}

/* Mark the bytes before `end`. A shorter mark has smaller blocks, and so loses less. */
static struct mark
mark_before(struct view v, int64_t end, const struct bk_encrypt_key *key)
{
	size_t len = (size_t)MIN(end - v.start, SAMPLE_MAX);
	struct mark m;

	if (memchr(v.data + (end - v.start) - len, MASK_BYTE, len) != NULL)
		len = MIN(len, MASKED_LEN_MAX);
	m = mark_range(v, end, len, key);
	return (mark_is_blind(&m) ?
		mark_range(v, end, MIN(len, MARK_BLOCKS), key) :
		m);
}

/* Set p->last to the last unmasked bytes before `end`, if the view has any. */
static bool
mark_nearest(struct progress *p, struct view v, int64_t end,
    const struct bk_encrypt_key *key)
{
	struct mark m = mark_before(v, end, key);

	if (mark_is_blind(&m)) {
		while (
		    end > v.start && !is_distinctive(v.data[end - v.start - 1]))
			end--;
		if (end == v.start)
			return (false);
		m = mark_before(v, end, key);
	}
	p->last = m;
	return (true);
}

/* Note that this run reads the generation, and return whether any run has masked it. */
static bool
note_masks(struct progress *p)
{
	return (p->is_masked |= rules_have_mask());
}

struct mark
progress_mark(struct progress *p, const struct sample *s, struct content *c,
    const struct bk_encrypt_key *key)
{
	if (!note_masks(p) || s->len == 0)
		return (mark_of(s, key));
	return (mark_before(view_of(p, s, c, CONTEXT_MIN, 0), s->end, key));
}

struct mark
progress_mark_head(struct progress *p, const struct sample *s,
    struct content *c, const struct bk_encrypt_key *key)
{
	struct progress headed = *p;
	bool is_cut = s->len == SAMPLE_MAX;
	size_t after = content_is_compressed(c) ? CONTEXT_MIN : CONTEXT_MAX;

	if (!note_masks(p))
		return (mark_of(s, key));
	headed.head = (struct mark){.end = s->end, .len = (int64_t)s->len};
	return (mark_range(view_of(&headed, s, c, 0, is_cut ? after : 0),
	    s->end, s->len, key));
}

static bool
has_sight(const struct mark *m)
{
	return (m->len > 0 && !mark_is_blind(m));
}

void
progress_mark_last(struct progress *p, const struct sample *s,
    struct content *c, const struct bk_encrypt_key *key)
{
	struct view v;

	if (!note_masks(p)) {
		p->last = mark_of(s, key);
		return;
	}
	for (int64_t before = CONTEXT_MIN;; before *= 16) {
		v = view_of(p, s, c, before, 0);
		if (mark_nearest(p, v, s->end, key))
			return;
		/* The previous mark has the nearest bytes before it. A compressed file would
		 * have to be read again from its start. */
		if (before >= CONTEXT_MAX || v.start > s->end - before ||
		    v.start < p->last.end || content_is_compressed(c))
			break;
	}
	if (!has_sight(&p->last))
		p->last = mark_before(v, s->end, key);
}

bool
progress_mark_stored(struct progress *p, const struct sample *s,
    const struct bk_encrypt_key *key)
{
	if (!p->is_masked) {
		p->last = mark_of(s, key);
		return (true);
	}
	if (!mark_nearest(p, (struct view){s->end - (int64_t)s->len, s->data},
		s->end, key))
		return (false);
	p->inherited.last = p->last;
	return (true);
}

bool
progress_is_blind(const struct progress *p)
{
	return (mark_is_blind(&p->head) && !has_sight(&p->last) &&
	    !has_sight(&p->seen));
}

bool
progress_heads_differ(const struct progress *a, const struct progress *b)
{
	return (a->key_id == b->key_id && a->head.blind == b->head.blind &&
	    a->head.hash != b->head.hash);
}
