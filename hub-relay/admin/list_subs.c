/* list_subs.c - formats the lines of hub-relay --list subscriptions. */
#include "hub-relay/admin/list_impl.h"

#include "base/clock.h"
#include "format/format.h"

#include <inttypes.h>

static const char *const kinds[] = {
    [BK_KIND_NAMED] = "named",
    [BK_KIND_MATCHED] = "matched",
    [BK_KIND_PATTERN] = "pattern",
};

static void
put_row(const struct bk_hub_sub_state *s, struct bk_buf *out)
{
	(void)bk_put_escaped(out, s->topic);
	(void)bk_buf_put(out, "\t", 1);
	(void)bk_put_escaped(out, s->name);
	if (s->kind == BK_KIND_PATTERN)
		(void)bk_buf_printf(out, "\t-\t");
	else
		(void)bk_buf_printf(out, "\t%" PRIu64 "\t", s->lag);
	if (s->oldest_ms != 0)
		(void)bk_put_time(out, s->oldest_ms);
	else
		(void)bk_buf_put(out, "-", 1);
	(void)bk_buf_printf(out, "\t%s\t%s\t%s\n", s->connected ? "yes" : "no",
	    kinds[s->kind],
	    s->kind == BK_KIND_PATTERN ? "-" :
		s->shared              ? "yes" :
					 "no");
}

static void
put_object(const struct bk_hub_sub_state *s, int64_t now_ms, struct bk_buf *out)
{
	(void)bk_json_name(out, "{", "topic", s->topic);
	(void)bk_json_name(out, ",", "subscriber", s->name);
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
	(void)bk_buf_printf(out, ",\"connected\":%s,\"kind\":\"%s\"",
	    s->connected ? "true" : "false", kinds[s->kind]);
	(void)bk_buf_printf(out, ",\"shared\":%s}\n",
	    s->kind == BK_KIND_PATTERN ? "null" :
		s->shared              ? "true" :
					 "false");
}

bool
list_put_subscriptions(const struct options *o, struct bk_cursor *rows,
    struct bk_buf *out)
{
	int64_t now_ms = bk_wall_ms();
	struct bk_hub_sub_state s;

	while (bk_hub_sub_state_next(rows, &s))
		if (o->json)
			put_object(&s, now_ms, out);
		else
			put_row(&s, out);
	return (!rows->failed);
}
