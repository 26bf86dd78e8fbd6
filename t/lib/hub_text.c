/* hub_text.c - formats the significant fields of a hub's response as text. */
#include "t/lib/hub_text.h"

#include "wire/hedwig/hedwig.h"

#include <err.h>
#include <string.h>

static void
put_bytes(struct bk_buf *out, const char *name, struct bk_bytes b)
{
	(void)bk_buf_printf(out, " %s=", name);
	for (size_t i = 0; i < b.len && i < 40; i++)
		(void)bk_buf_printf(out,
		    b.data[i] > ' ' && b.data[i] < 127 ? "%c" : "%%%02x",
		    b.data[i]);
}

static void
put_prefs(struct bk_buf *out, const struct bk_hub_prefs *p)
{
	(void)bk_buf_printf(out, " prefs");
	if (p->has_bound)
		(void)bk_buf_printf(out, " bound=%u", p->bound);
	if (p->has_window)
		(void)bk_buf_printf(out, " window=%u", p->window);
	if (p->has_filter)
		put_bytes(out, "filter", p->filter);
	if (p->has_options)
		put_bytes(out, "options", p->options);
}

char *
hub_text(const uint8_t *frame, size_t len)
{
	struct bk_hub_response r;
	struct bk_buf out;
	char *text;

	bk_buf_init(&out);
	if (len < 4 || bk_hub_response_decode(frame + 4, len - 4, &r) != BK_OK)
		errx(1, "the frame is not a valid response");
	(void)bk_buf_printf(&out, "%d", (int)r.code);
	if (r.has_message) {
		(void)bk_buf_printf(&out, " message %llu",
		    (unsigned long long)r.message.id);
		put_bytes(&out, "from", r.message.region);
		put_bytes(&out, "body", r.message.body);
	} else {
		(void)bk_buf_printf(&out, " txn %llu",
		    (unsigned long long)r.txn_id);
	}
	/*
	 * Include the text of a redirect, because it holds the address of the
	 * other hub.
	 */
	if (r.code == BK_HUB_REDIRECT)
		put_bytes(&out, "at", r.text);
	if (r.topic.len > 0)
		put_bytes(&out, "topic", r.topic);
	if (r.subscriber.len > 0)
		put_bytes(&out, "for", r.subscriber);
	if (r.has_id)
		(void)bk_buf_printf(&out, " id %llu%s",
		    (unsigned long long)r.id, r.vector.len > 0 ? "+" : "");
	if (r.event != BK_HUB_NO_EVENT)
		(void)bk_buf_printf(&out, " event %d", (int)r.event);
	if (r.has_prefs)
		put_prefs(&out, &r.prefs);
	(void)bk_buf_put_u8(&out, '\0');
	text = strdup((const char *)bk_buf_head(&out));
	bk_buf_fini(&out);
	return (text);
}
