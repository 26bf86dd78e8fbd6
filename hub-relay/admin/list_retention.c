/* list_retention.c - prints a topic's retention policy. */
#include "hub-relay/admin/list_impl.h"

#include "format/format.h"
#include "format/print/retention_rule.h"

#include <inttypes.h>
#include <sysexits.h>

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
		bk_put_retention_rule(&out, &t.keep);
		(void)bk_buf_put(&out, "\n", 1);
	}
	list_print(o, &out);
	bk_buf_fini(&out);
	return (EX_OK);
}
