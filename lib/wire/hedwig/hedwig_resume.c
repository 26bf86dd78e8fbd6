/*
 * hedwig_resume.c - encodes and decodes the topic list of a SUBSCRIBE request
 * that resumes many subscriptions at once.
 */
#include "wire/hedwig/hedwig_resume.h"

#include <string.h>

int
bk_hub_resume_put(struct bk_buf *list, struct bk_bytes topic, uint64_t seen)
{
	uint8_t *p = bk_buf_reserve(list, topic.len + 2 * BK_VARINT_MAX);
	size_t n;

	if (p == NULL)
		return (-1);
	n = bk_varint_put(p, topic.len);
	memcpy(p + n, topic.data, topic.len);
	n += topic.len;
	bk_buf_commit(list, n + bk_varint_put(p + n, seen));
	return (0);
}

bool
bk_hub_resume_next(struct bk_cursor *list, struct bk_bytes *topic,
    uint64_t *seen)
{
	if (bk_cursor_left(list) == 0)
		return (false);
	*topic = bk_cursor_bytes(list, bk_cursor_varint(list));
	*seen = bk_cursor_varint(list);
	return (!list->failed && topic->len > 0 && topic->len <= BK_TOPIC_MAX);
}
