/* hedwig_priority.c - encodes and searches a worker's order of topics. */
#include "wire/hedwig/hedwig_priority.h"

bool
bk_hub_order_next(struct bk_cursor *order, struct bk_bytes *topic)
{
	if (bk_cursor_left(order) == 0)
		return (false);
	*topic = bk_cursor_bytes(order, bk_cursor_varint(order));
	order->failed |= topic->len == 0 || topic->len > BK_TOPIC_MAX;
	return (!order->failed);
}

bool
bk_hub_order_is_valid(struct bk_bytes order)
{
	struct bk_bytes topic;
	struct bk_cursor c;
	size_t n = 0;

	bk_cursor_init(&c, order.data, order.len);
	while (bk_hub_order_next(&c, &topic))
		n++;
	return (!c.failed && n <= BK_HUB_ORDER_MAX);
}

uint32_t
bk_hub_order_rank(struct bk_bytes order, struct bk_bytes topic)
{
	struct bk_bytes listed;
	struct bk_cursor c;

	bk_cursor_init(&c, order.data, order.len);
	for (uint32_t rank = 0; bk_hub_order_next(&c, &listed); rank++)
		if (bk_bytes_equal(listed, topic))
			return (rank);
	return (BK_HUB_RANK_LAST);
}

const char *
bk_hub_order_add(struct bk_buf *order, struct bk_bytes topic)
{
	static_assert(BK_HUB_ORDER_MAX == 100);
	if (bk_hub_order_rank(bk_buf_content(order), topic) != BK_HUB_RANK_LAST)
		return ("the topic is listed twice");
	if (bk_buf_put_varint(order, topic.len) == -1 ||
	    bk_buf_put(order, topic.data, topic.len) == -1)
		return ("out of memory");
	return (bk_hub_order_is_valid(bk_buf_content(order)) ?
		NULL :
		"at most 100 topics can have a priority");
}
