/* list_topics.c - prints the subscriptions, and then the topics that have none. */
#include "hub-sub/steer/steer_impl.h"

#include "base/hash_table.h"
#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "client/hub/hub_query.h"
#include "format/print/sub_list.h"
#include "format/print/table.h"
#include "hub-sub/conf/patterns.h"

#include <sodium.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

struct overview {
	struct steering *s;
	bool aligns;
	struct bk_buf out;
	/* The hashes of the topics that have a line. There may be millions. */
	struct bk_hash_table listed;
	uint8_t key[BK_HASH_KEY];
};

static bool
is_selected(const struct steering *s, struct bk_bytes topic)
{
	return (options_first_name(s->o) == NULL ||
	    selection_has(&s->selected, topic) ||
	    patterns_count(s->o, topic) > 0);
}

static bool
is_listed(const struct overview *v, struct bk_bytes topic)
{
	return (bk_hash_table_find(&v->listed, bk_hash_keyed(v->key, topic),
		    NULL) != NULL);
}

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	const struct bk_hub_sub_state *row = arg;

	if (letter == 't')
		bk_value_bytes(v, row->topic);
	else if (letter == 'n' && row->name.len > 0)
		bk_value_bytes(v, row->name);
	else if (letter == 'l' && row->name.len > 0 &&
	    row->kind != BK_KIND_PATTERN)
		bk_value_int(v, (int64_t)row->lag);
	else if (letter == 'T' && row->oldest_ms != 0)
		bk_value_int(v, row->oldest_ms);
}

static void
put_line(struct overview *v, struct bk_hub_sub_state *row)
{
	const struct bk_printer *p = &v->s->o->printer;

	if (!is_selected(v->s, row->topic))
		return;
	if (row->kind != BK_KIND_PATTERN && !is_listed(v, row->topic))
		(void)xnonnull(bk_hash_table_add(&v->listed,
		    bk_hash_keyed(v->key, row->topic)));
	if (p->format != NULL) {
		xcheck(bk_format_put(p->format, value_of, row, &v->out));
		return;
	}
	if (v->aligns && bk_buf_len(&v->out) == 0)
		xbuf_printf(&v->out, "%s\n", BK_SUB_LIST_HEADER);
	if (p->json)
		bk_sub_list_put_json(row, bk_wall_ms(), &v->out);
	else
		bk_sub_list_put_row(row, &v->out);
}

static enum bk_status
put_page(struct overview *v, enum bk_hub_type type, struct bk_bytes items)
{
	enum bk_status status = BK_OK;
	struct bk_hub_sub_state row = {0};
	struct bk_cursor c;

	bk_cursor_init(&c, items.data, items.len);
	while (status == BK_OK && bk_cursor_left(&c) > 0) {
		if (type == BK_HUB_REQ_TOPICS)
			row.topic = bk_cursor_bytes(&c, bk_cursor_u16(&c));
		else
			c.failed |= !bk_hub_sub_state_next(&c, &row);
		if (c.failed)
			status = BK_EPROTO;
		else if (type != BK_HUB_REQ_TOPICS ||
		    !is_listed(v, row.topic)) {
			put_line(v, &row);
		}
	}
	if (!v->aligns && bk_buf_len(&v->out) > 0) {
		(void)fwrite(bk_buf_head(&v->out), 1, bk_buf_len(&v->out),
		    stdout);
		bk_buf_consume(&v->out, bk_buf_len(&v->out));
	}
	return (status);
}

static enum bk_status
put_pages(struct overview *v, enum bk_hub_type type)
{
	struct bk_hub_topics_page page = {0};
	enum bk_status status;

	do {
		const struct bk_hub_request r = {.type = type,
		    .shard = page.shard,
		    .cursor = page.next};
		struct bk_hub_reply a;

		if ((status = bk_hub_query_wait(v->s->hubs->hub, &r, &a)) ==
		    BK_OK)
			status =
			    bk_hub_topics_page_decode(bk_buf_content(&a.result),
				&page);
		if (status == BK_OK)
			status = put_page(v, type, page.names);
		bk_buf_fini(&a.result);
	} while (status == BK_OK && page.next != 0 && !ferror(stdout));
	return (status == BK_EOUTCOME ? BK_EUNREACHABLE : status);
}

void
list_topics(struct steering *s)
{
	const struct bk_printer *p = &s->o->printer;
	struct overview v = {.s = s,
	    .aligns = p->format == NULL && !p->json && isatty(STDOUT_FILENO)};
	enum bk_status status;

	randombytes_buf(v.key, sizeof(v.key));
	if ((status = put_pages(&v, BK_HUB_REQ_SUBSCRIPTIONS)) == BK_OK)
		status = put_pages(&v, BK_HUB_REQ_TOPICS);
	bk_table_print(&v.out);
	if (status != BK_OK) {
		bk_log(BK_LOG_ERROR, "cannot list the topics: %s",
		    bk_hubs_status_text(s->hubs, status));
		steering_fail(s, bk_status_exit(status));
	}
	for (size_t i = 0;
	     status == BK_OK && !ferror(stdout) && i < s->selected.n; i++)
		if (!is_listed(&v, s->selected.topics[i])) {
			bk_log(BK_LOG_ERROR, "%.*s: no such topic",
			    BYTES_TEXT(s->selected.topics[i]));
			steering_fail(s, EX_NOINPUT);
		}
	bk_hash_table_fini(&v.listed);
	bk_buf_fini(&v.out);
}
