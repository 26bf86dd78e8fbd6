/* topics_names.c - stores topic names as length-prefixed byte strings. */
#include "hub-relay/subscriptions/topics_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

struct bk_bytes
topics_name(const struct topics *t, uint32_t number)
{
	const struct topics_part *p = topics_part_of(t, number);
	uint32_t at = t->items[number].name;
	struct bk_cursor c;

	bk_cursor_init(&c, p->text + at, p->text_len - at);
	return (bk_cursor_bytes(&c, bk_cursor_varint(&c)));
}

/* Return the stored size of a name, including its length prefix. */
static uint32_t
text_size(size_t len)
{
	uint8_t head[BK_VARINT_MAX];

	return ((uint32_t)(bk_varint_put(head, len) + len));
}

int
topics_reserve_text(struct topics *t, uint32_t part, uint32_t need)
{
	struct topics_part *p = &t->parts[part];
	uint32_t cap = topics_next_capacity(p->text_live, need), len = 0, size;
	uint32_t i = part * PART_TOPICS, end = i + PART_TOPICS;
	uint8_t *text = cap == 0 ? NULL : xmalloc(cap);

	if (text == NULL)
		return (-1);
	for (; i < end && i < t->n; i++) {
		if (!t->items[i].used)
			continue;
		size = text_size(topics_name(t, i).len);
		memcpy(text + len, p->text + t->items[i].name, size);
		t->items[i].name = len;
		len += size;
	}
	free(p->text);
	p->text = text;
	p->text_len = len;
	p->text_cap = cap;
	return (0);
}

int
topics_put_text(struct topics *t, uint32_t number, struct bk_bytes name,
    uint32_t *at)
{
	struct topics_part *p = topics_part_of(t, number);
	uint32_t size = text_size(name.len);
	uint8_t *text;

	if (size > p->text_cap - p->text_len &&
	    topics_reserve_text(t, number / PART_TOPICS, size) == -1)
		return (-1);
	*at = p->text_len;
	text = p->text + p->text_len;
	text += bk_varint_put(text, name.len);
	if (name.len > 0)
		memcpy(text, name.data, name.len);
	p->text_len += size;
	p->text_live += size;
	return (0);
}

void
topics_drop_text(struct topics *t, uint32_t number, size_t len)
{
	assert(topics_part_of(t, number)->text_live >= text_size(len));
	topics_part_of(t, number)->text_live -= text_size(len);
}
