/* hedwig_prefs.c - subscription preferences and the message filter. */
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <string.h>
#include <sys/param.h>

bool
bk_hub_prefs_fit(const struct bk_hub_prefs *p)
{
	return (
	    p->options.len + p->filter.len + p->parts.len <= BK_HUB_PREFS_MAX);
}

size_t
bk_hub_prefs_max_size(const struct bk_hub_prefs *p)
{
	return (p->options.len + p->filter.len + p->parts.len + BK_HUB_SMALL);
}

uint8_t *
bk_hub_prefs_write(const struct bk_hub_prefs *prefs, uint8_t *p)
{
	if (prefs->has_options)
		p += bk_pb_put_bytes(p, F_PREFS_OPTIONS, prefs->options);
	if (prefs->has_bound)
		p = bk_hub_put_uint(p, F_PREFS_BOUND, prefs->bound);
	if (prefs->has_filter)
		p += bk_pb_put_bytes(p, F_PREFS_FILTER, prefs->filter);
	if (prefs->has_window)
		p = bk_hub_put_uint(p, F_PREFS_WINDOW, prefs->window);
	if (prefs->parts.len > 0)
		p += bk_pb_put_bytes(p, F_PREFS_PARTS, prefs->parts);
	if (prefs->has_per_topic)
		p = bk_hub_put_uint(p, F_PREFS_PER_TOPIC, prefs->per_topic);
	if (prefs->checks_per_topic)
		p = bk_hub_put_uint(p, F_PREFS_CHECKED_PER_TOPIC,
		    prefs->per_topic);
	p = bk_hub_put_nonzero(p, F_PREFS_KEEPS_PER_TOPIC,
	    prefs->keeps_per_topic);
	p = bk_hub_put_nonzero(p, F_PREFS_ENCRYPTED, prefs->is_encrypted);
	p = bk_hub_put_nonzero(p, F_PREFS_SETS_ENCRYPTED,
	    prefs->sets_encrypted);
	p = bk_hub_put_nonzero(p, F_PREFS_REMOTE_LOSS, prefs->has_remote_loss);
	p = bk_hub_put_nonzero(p, F_PREFS_PAUSE, (uint64_t)prefs->pause_ms);
	return (bk_hub_put_nonzero(p, F_PREFS_PAUSED_AT,
	    (uint64_t)prefs->paused_at_ms));
}

int
bk_hub_prefs_put(const struct bk_hub_prefs *prefs, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, bk_hub_prefs_max_size(prefs));

	if (p == NULL)
		return (-1);
	bk_buf_commit(out, (size_t)(bk_hub_prefs_write(prefs, p) - p));
	return (0);
}

enum bk_status
bk_hub_prefs_decode(struct bk_bytes bytes, struct bk_hub_prefs *p)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	memset(p, 0, sizeof(*p));
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_PREFS_OPTIONS, BK_PB_BYTES)) {
			p->has_options = true;
			p->options = f.bytes;
			if (!bk_hub_map_valid(f.bytes))
				return (BK_EPROTO);
		} else if (bk_pb_is(&f, F_PREFS_BOUND, BK_PB_VARINT)) {
			p->has_bound = true;
			p->bound = (uint32_t)f.varint;
		} else if (bk_pb_is(&f, F_PREFS_FILTER, BK_PB_BYTES)) {
			p->has_filter = true;
			p->filter = f.bytes;
		} else if (bk_pb_is(&f, F_PREFS_WINDOW, BK_PB_VARINT)) {
			p->has_window = true;
			p->window = (uint32_t)f.varint;
		} else if (bk_pb_is(&f, F_PREFS_PER_TOPIC, BK_PB_VARINT)) {
			p->has_per_topic = true;
			p->per_topic =
			    (uint32_t)MIN(f.varint, BK_HUB_PER_TOPIC_MAX);
		} else if (bk_pb_is(&f, F_PREFS_CHECKED_PER_TOPIC,
			       BK_PB_VARINT)) {
			p->checks_per_topic = true;
			p->per_topic =
			    (uint32_t)MIN(f.varint, BK_HUB_PER_TOPIC_MAX);
		} else if (bk_pb_is(&f, F_PREFS_KEEPS_PER_TOPIC,
			       BK_PB_VARINT)) {
			p->keeps_per_topic = f.varint != 0;
		} else if (bk_pb_is(&f, F_PREFS_PAUSE, BK_PB_VARINT)) {
			p->pause_ms = (int64_t)MIN(f.varint,
			    (uint64_t)BK_HUB_PAUSE_FOREVER);
		} else if (bk_pb_is(&f, F_PREFS_PAUSED_AT, BK_PB_VARINT)) {
			p->paused_at_ms =
			    (int64_t)MIN(f.varint, (uint64_t)BK_HUB_DUE_MAX);
		} else if (bk_pb_is(&f, F_PREFS_PARTS, BK_PB_BYTES)) {
			p->parts = f.bytes;
		} else if (bk_pb_is(&f, F_PREFS_ENCRYPTED, BK_PB_VARINT)) {
			p->is_encrypted = f.varint != 0;
		} else if (bk_pb_is(&f, F_PREFS_SETS_ENCRYPTED, BK_PB_VARINT)) {
			p->sets_encrypted = f.varint != 0;
		} else if (bk_pb_is(&f, F_PREFS_REMOTE_LOSS, BK_PB_VARINT)) {
			p->has_remote_loss = f.varint != 0;
		}
	}
	return (bk_cursor_done(&c) ? BK_OK : BK_EPROTO);
}

/* Return whether the property `key` has this value. If the key occurs more than
 * once, only the first occurrence counts, as in Apache's code. */
static bool
has_property(struct bk_bytes properties, struct bk_bytes key,
    struct bk_bytes value)
{
	struct bk_cursor at;
	struct bk_bytes k, v;

	bk_cursor_init(&at, properties.data, properties.len);
	while (bk_hub_map_next(&at, &k, &v))
		if (bk_bytes_equal(k, key))
			return (bk_bytes_equal(v, value));
	return (false);
}

bool
bk_hub_filter_passes(struct bk_bytes options, struct bk_bytes header)
{
	struct bk_bytes properties = bk_hub_properties(header), key, value;
	struct bk_cursor wanted;

	bk_cursor_init(&wanted, options.data, options.len);
	while (bk_hub_map_next(&wanted, &key, &value))
		if (!has_property(properties, key, value))
			return (false);
	return (true);
}
