/* hedwig_delay.c - encodes and decodes due times and lists of delayed messages. */
#include "wire/hedwig/hedwig_delay.h"

#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

bool
bk_hub_due_decode(uint64_t kind, uint64_t ms, struct bk_hub_due *due)
{
	if ((kind != BK_DUE_AFTER && kind != BK_DUE_AT) || ms > BK_HUB_DUE_MAX)
		return (false);
	*due = (struct bk_hub_due){(enum bk_hub_due_kind)kind, (int64_t)ms};
	return (true);
}

int
bk_hub_delayed_put(const struct bk_hub_delayed *d, struct bk_buf *list)
{
	uint8_t *start =
	    bk_buf_reserve(list, bk_hub_message_max_size(&d->message));
	uint8_t *p = start;
	struct bk_pb_part one, message;

	if (p == NULL)
		return (-1);
	p = bk_pb_begin(&one, p, F_DELAYED_ONE, d->message.body.len);
	p = bk_hub_put_uint(p, F_DELAYED_DUE, (uint64_t)d->due_ms);
	p = bk_hub_put_nonzero(p, F_DELAYED_UNREADABLE, d->is_unreadable);
	p = bk_pb_begin(&message, p, F_DELAYED_MESSAGE, d->message.body.len);
	p = bk_pb_end(&message, bk_hub_message_write(&d->message, p));
	bk_buf_commit(list, (size_t)(bk_pb_end(&one, p) - start));
	return (0);
}

static bool
decode(struct bk_bytes bytes, struct bk_hub_delayed *d)
{
	struct bk_pb_field f;
	struct bk_cursor c;
	bool has_message = false;

	*d = (struct bk_hub_delayed){0};
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_DELAYED_DUE, BK_PB_VARINT))
			d->due_ms = (int64_t)f.varint;
		else if (bk_pb_is(&f, F_DELAYED_UNREADABLE, BK_PB_VARINT))
			d->is_unreadable = f.varint != 0;
		else if (bk_pb_is(&f, F_DELAYED_MESSAGE, BK_PB_BYTES))
			has_message = bk_hub_message_decode(f.bytes,
					  &d->message) == BK_OK;
	}
	return (bk_cursor_done(&c) && has_message);
}

bool
bk_hub_delayed_next(struct bk_cursor *list, struct bk_hub_delayed *d)
{
	struct bk_pb_field f;

	while (bk_pb_next(list, &f))
		if (bk_pb_is(&f, F_DELAYED_ONE, BK_PB_BYTES)) {
			list->failed = !decode(f.bytes, d);
			return (!list->failed);
		}
	return (false);
}
