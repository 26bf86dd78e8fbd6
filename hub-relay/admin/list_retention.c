/* list_retention.c - prints a topic's retention policy. */
#include "hub-relay/admin/list_impl.h"

#include "base/xalloc.h"
#include "format/format.h"
#include "format/print/retention_rule.h"

#include <sysexits.h>

void
list_put_retention(struct bk_json *j, const struct bk_hub_retention *k)
{
	if (k->age_ms == 0 && k->bytes == 0 && k->count == 0) {
		bk_json_null(j, "retention");
		return;
	}
	bk_json_open(j, "retention", '{');
	bk_json_int_or_null(j, "age_ms", k->age_ms != 0, k->age_ms);
	bk_json_int_or_null(j, "bytes", k->bytes != 0, k->bytes);
	bk_json_int_or_null(j, "count", k->count != 0, k->count);
	bk_json_close(j, '}');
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
		struct bk_json j = bk_json_begin(&out);

		bk_json_exact(&j, "topic", bk_text_bytes(o->topic));
		list_put_retention(&j, &t.keep);
		xcheck(bk_json_end(&j));
	} else {
		bk_put_retention_rule(&out, &t.keep);
		xbuf_put(&out, "\n", 1);
	}
	list_print(o, &out);
	bk_buf_fini(&out);
	return (EX_OK);
}
