/*
 * list_subs.c - lists the subscriptions of all topics.
 *
 * Each page is requested from the current owner of its shard, so the list stays
 * complete while shards move. Only one page is in memory at a time.
 */
#include "hub-relay/admin/list_impl.h"

#include "base/clock.h"
#include "base/log.h"
#include "tool/connect/session.h"
#include "tool/format/format.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

static const char *const kinds[] = {
    [BK_KIND_NAMED] = "named",
    [BK_KIND_MATCHED] = "matched",
    [BK_KIND_PATTERN] = "pattern",
};

static void
put_row(const struct bk_hub_sub_state *s, struct bk_buf *out)
{
	list_put_escaped(out, s->topic);
	(void)bk_buf_put(out, "\t", 1);
	list_put_escaped(out, s->name);
	if (s->kind == BK_KIND_PATTERN)
		(void)bk_buf_printf(out, "\t-\t");
	else
		(void)bk_buf_printf(out, "\t%" PRIu64 "\t", s->lag);
	if (s->oldest_ms != 0)
		(void)bk_put_time(out, s->oldest_ms);
	else
		(void)bk_buf_put(out, "-", 1);
	(void)bk_buf_printf(out, "\t%s\t%s\n", s->connected ? "yes" : "no",
	    kinds[s->kind]);
}

static void
put_object(const struct bk_hub_sub_state *s, int64_t now_ms, struct bk_buf *out)
{
	(void)bk_buf_printf(out, "{\"topic\":");
	(void)bk_json_string(out, s->topic);
	(void)bk_buf_printf(out, ",\"subscriber\":");
	(void)bk_json_string(out, s->name);
	if (s->kind == BK_KIND_PATTERN)
		(void)bk_buf_printf(out, ",\"consumed\":null,\"lag\":null");
	else
		(void)bk_buf_printf(out,
		    ",\"consumed\":%" PRIu64 ",\"lag\":%" PRIu64, s->consumed,
		    s->lag);
	(void)bk_buf_printf(out, ",\"oldest\":");
	if (s->oldest_ms > 0) {
		(void)bk_buf_put(out, "{", 1);
		(void)bk_json_time(out, s->oldest_ms);
		(void)bk_buf_printf(out,
		    "\"id\":%" PRIu64 ",\"age_ms\":%" PRId64 "}",
		    s->consumed + 1,
		    now_ms > s->oldest_ms ? now_ms - s->oldest_ms : 0);
	} else {
		(void)bk_buf_printf(out, "null");
	}
	(void)bk_buf_printf(out, ",\"connected\":%s,\"kind\":\"%s\"}\n",
	    s->connected ? "true" : "false", kinds[s->kind]);
}

/* Print the page in `result`, and set *next to the cursor of the next one. */
static enum bk_status
print_page(const struct options *o, struct bk_bytes result, uint64_t *next)
{
	int64_t now_ms = bk_wall_ms();
	struct bk_hub_topics_page page;
	struct bk_hub_sub_state s;
	struct bk_buf out = {0};
	struct bk_cursor rows;

	if (bk_hub_topics_page_decode(result, &page) != BK_OK)
		return (BK_EPROTO);
	bk_cursor_init(&rows, page.names.data, page.names.len);
	while (bk_hub_sub_state_next(&rows, &s))
		if (o->json)
			put_object(&s, now_ms, &out);
		else
			put_row(&s, &out);
	list_print(&out);
	bk_buf_fini(&out);
	*next = page.next;
	return (rows.failed ? BK_EPROTO : BK_OK);
}

int
list_subscriptions(const struct options *o, struct query *a)
{
	struct bk_hub_request r = {.op = BK_HUB_PUBLISH,
	    .query = BK_QUERY_OWNERS};
	struct bk_hub_owners owners = {.nshards = 0};
	enum bk_status status = list_query(a, NULL, &r);

	if (status == BK_OK)
		status =
		    bk_hub_owners_decode(bk_buf_content(&a->result), &owners);
	if (status == BK_OK)
		list_header(o,
		    "topic\tsubscriber\tlag\toldest pending\tconnected\tkind");
	r.query = BK_QUERY_SUBSCRIPTIONS;
	while (status == BK_OK && r.shard < owners.nshards && !ferror(stdout)) {
		if ((status = list_query(a, NULL, &r)) == BK_OK)
			status = print_page(o, bk_buf_content(&a->result),
			    &r.cursor);
		r.shard += r.cursor == 0;
	}
	if (status == BK_EBADREQ) {
		bk_log(BK_LOG_ERROR,
		    "the hub does not support --list subscriptions; upgrade "
		    "all hubs");
		return (EX_PROTOCOL);
	}
	return (status == BK_OK ?
		EX_OK :
		bk_session_fail(status, "cannot list %s", o->list));
}
