/* list_retention.c - prints a topic's retention policy. */
#include "hub-relay/admin/list_impl.h"

#include "tool/format/format.h"

#include <inttypes.h>
#include <sysexits.h>

struct unit {
	int64_t size;
	const char *name;
};

/* The units for printing limits. put_limit() requires that each array starts
 * with the largest unit and ends with a unit of size 1. */
static const struct unit ages[] = {{86400000, "d"}, {3600000, "h"},
    {60000, "m"}, {1000, "s"}, {1, "ms"}};
static const struct unit sizes[] = {{1 << 30, "G"}, {1 << 20, "M"},
    {1 << 10, "k"}, {1, "B"}};
static const struct unit counts[] = {{1, ""}};

/* Append a limit in the largest unit that divides it evenly. Append nothing if
 * the limit is 0, which means unset. */
static void
put_limit(struct bk_buf *out, int64_t limit, const struct unit *unit)
{
	if (limit == 0)
		return;
	while (limit % unit->size != 0)
		unit++;
	(void)bk_buf_printf(out, "%s%" PRId64 "%s",
	    bk_buf_len(out) > 0 ? "," : "", limit / unit->size, unit->name);
}

static void
put_member(struct bk_buf *out, const char *before, int64_t limit)
{
	if (limit != 0)
		(void)bk_buf_printf(out, "%s:%" PRId64, before, limit);
	else
		(void)bk_buf_printf(out, "%s:null", before);
}

void
list_put_retention(struct bk_buf *out, const struct bk_hub_retention *k)
{
	if (k->age_ms == 0 && k->bytes == 0 && k->count == 0) {
		(void)bk_buf_printf(out, ",\"retention\":null");
		return;
	}
	put_member(out, ",\"retention\":{\"age_ms\"", k->age_ms);
	put_member(out, ",\"bytes\"", k->bytes);
	put_member(out, ",\"count\"", k->count);
	(void)bk_buf_put(out, "}", 1);
}

int
list_retention(const struct options *o, struct query *a)
{
	struct bk_hub_topic_state t;
	struct bk_buf out = {0};
	int status = list_topic_state(a, o->topic, false, &t);

	if (status != EX_OK)
		return (status);
	if (o->json) {
		(void)bk_json_name(&out, "{", "topic", bk_text_bytes(o->topic));
		list_put_retention(&out, &t.keep);
		(void)bk_buf_printf(&out, "}\n");
	} else {
		put_limit(&out, t.keep.age_ms, ages);
		put_limit(&out, t.keep.bytes, sizes);
		put_limit(&out, t.keep.count, counts);
		(void)bk_buf_printf(&out, "%s\n",
		    bk_buf_len(&out) > 0 ? "" : "none");
	}
	list_print(&out);
	bk_buf_fini(&out);
	return (EX_OK);
}
