/*
 * repl_grouping.c - groups the batched messages of a replication stream by topic, because
 * different topics are never compressed together.
 */
#include "hub-relay/region/repl_source_impl.h"

#include "base/xalloc.h"

#include <errno.h>
#include <stdlib.h>

/* A topic with fewer bytes in the batch is not worth a frame of its own. */
#define GROUP_MIN 512

/* Adjacent encoded items of one topic. */
struct span {
	struct bk_bytes topic, items;
};

static int
compare_spans(const void *left, const void *right)
{
	const struct span *a = left, *b = right;
	int order = (int)a->topic.len - (int)b->topic.len;

	if (order == 0)
		order = memcmp(a->topic.data, b->topic.data, a->topic.len);
	return (order != 0 ? order : (int)(a->items.data - b->items.data));
}

/* Append the spans of `items` to the array in `spans`. */
static void
find_spans(struct bk_bytes items, struct bk_buf *spans)
{
	struct span *last = NULL;
	struct region_item item;
	struct bk_cursor c;

	bk_cursor_init(&c, items.data, items.len);
	for (const uint8_t *p = c.p; region_item_next(&c, &item); p = c.p) {
		if (last == NULL || !bk_bytes_equal(last->topic, item.topic)) {
			last = (void *)xbuf_reserve(spans, sizeof(*last));
			bk_buf_commit(spans, sizeof(*last));
			*last = (struct span){item.topic, {p, 0}};
		}
		last->items.len += (size_t)(c.p - p);
	}
}

static void
send_topic(struct repl_source *f, struct bk_bytes items)
{
	const struct region_msg relay = {.is_partial = true, .items = items};
	struct bk_buf *result = &f->rp->scratch;
	struct bk_buf *out = client_out(f->client);
	size_t start;

	if (out == NULL)
		return;
	start = bk_buf_len(out);
	bk_buf_consume(result, bk_buf_len(result));
	region_msg_put(&relay, result);
	if (bk_hub_response_encode(&(struct bk_hub_response){.txn_id =
								 f->txn_id,
				       .result = bk_buf_content(result)},
		out) == 0)
		client_flush_messages(f->client, start);
	else
		client_end(f->client, strerror(errno));
}

/* Send the large groups, and copy the others to `rest`, which has space for all spans. */
static void
send_spans(struct repl_source *f, struct span *s, size_t n, struct bk_buf *rest)
{
	size_t start = 0;

	qsort(s, n, sizeof(*s), compare_spans);
	for (size_t i = 0; i < n; i++) {
		xbuf_put(rest, s[i].items.data, s[i].items.len);
		if (i + 1 < n && bk_bytes_equal(s[i].topic, s[i + 1].topic))
			continue;
		if (rest->end - start >= GROUP_MIN) {
			send_topic(f,
			    (struct bk_bytes){rest->data + start,
				rest->end - start});
			rest->end = start;
		}
		start = rest->end;
	}
}

void
repl_source_send_groups(struct repl_source *f)
{
	const struct bk_bytes items = bk_buf_content(&f->items);
	struct bk_buf spans = {0}, rest = {0};

	if (items.len >= GROUP_MIN && client_compresses(f->client, items.len)) {
		find_spans(items, &spans);
		(void)xbuf_reserve(&rest, items.len);
		send_spans(f, (void *)spans.data,
		    spans.end / sizeof(struct span), &rest);
		bk_buf_fini(&f->items);
		f->items = rest;
	}
	bk_buf_fini(&spans);
}
