/*
 * hedwig_message.c - encode and decode Hedwig messages, with their ids, headers
 * and properties.
 */
#include "wire/hedwig/hedwig_codec.h"
#include "wire/hedwig/hedwig_fields.h"

#include <errno.h>
#include <string.h>

static bool
remote_valid(struct bk_bytes bytes)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	bool region = false;
	bool id = false;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		region |= bk_pb_is(&f, F_REMOTE_REGION, BK_PB_BYTES);
		id |= bk_pb_is(&f, F_REMOTE_ID, BK_PB_VARINT);
	}
	return (bk_cursor_done(&c) && region && id);
}

/* Decode a MessageSeqId. *vector is set to the bytes of its remoteComponents
 * fields, which are expected to be adjacent. If other fields separate them,
 * only the last run of remoteComponents is kept. No known peer sends such an
 * id. */
bool
bk_hub_id_decode(struct bk_bytes bytes, uint64_t *id, struct bk_bytes *vector)
{
	struct bk_cursor c;
	struct bk_pb_field f;
	const uint8_t *at;

	*id = 0;
	*vector = (struct bk_bytes){NULL, 0};
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (at = c.p, bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_ID_LOCAL, BK_PB_VARINT)) {
			*id = f.varint;
		} else if (bk_pb_is(&f, F_ID_REMOTE, BK_PB_BYTES)) {
			if (!remote_valid(f.bytes))
				return (false);
			if (vector->data == NULL ||
			    vector->data + vector->len != at)
				vector->data = at;
			vector->len = (size_t)(c.p - vector->data);
		}
	}
	return (bk_cursor_done(&c));
}

uint8_t *
bk_hub_id_write(uint8_t *p, uint32_t number, uint64_t id,
    struct bk_bytes vector)
{
	struct bk_pb_part part;

	p = bk_pb_begin(&part, p, number, vector.len + 2);
	p = bk_hub_put_uint(p, F_ID_LOCAL, id);
	if (vector.len > 0) {
		memcpy(p, vector.data, vector.len);
		p += vector.len;
	}
	return (bk_pb_end(&part, p));
}

int
bk_hub_vector_put(struct bk_buf *vector, struct bk_bytes region, uint64_t id)
{
	uint8_t *start = bk_buf_reserve(vector, region.len + BK_HUB_SMALL);
	struct bk_pb_part part;
	uint8_t *p = start;

	if (p == NULL)
		return (-1);
	p = bk_pb_begin(&part, p, F_ID_REMOTE, region.len + 4);
	p = bk_hub_put_bytes(p, F_REMOTE_REGION, region);
	p = bk_pb_end(&part, bk_hub_put_uint(p, F_REMOTE_ID, id));
	bk_buf_commit(vector, (size_t)(p - start));
	return (0);
}

static bool
entry_decode(struct bk_bytes bytes, struct bk_bytes *key,
    struct bk_bytes *value)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	*key = *value = (struct bk_bytes){NULL, 0};
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_ENTRY_KEY, BK_PB_BYTES))
			*key = f.bytes;
		else if (bk_pb_is(&f, F_ENTRY_VALUE, BK_PB_BYTES))
			*value = f.bytes;
	}
	return (bk_cursor_done(&c));
}

bool
bk_hub_map_next(struct bk_cursor *map, struct bk_bytes *key,
    struct bk_bytes *value)
{
	struct bk_pb_field f;

	while (bk_pb_next(map, &f)) {
		if (!bk_pb_is(&f, F_MAP_ENTRY, BK_PB_BYTES))
			continue;
		if (entry_decode(f.bytes, key, value))
			return (true);
		map->failed = true;
	}
	return (false);
}

bool
bk_hub_map_valid(struct bk_bytes map)
{
	struct bk_cursor c;
	struct bk_bytes key;
	struct bk_bytes value;

	bk_cursor_init(&c, map.data, map.len);
	while (bk_hub_map_next(&c, &key, &value))
		continue;
	return (bk_cursor_done(&c));
}

bool
bk_hub_header_valid(struct bk_bytes header)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, header.data, header.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_HEADER_PROPERTIES, BK_PB_BYTES) &&
		    !bk_hub_map_valid(f.bytes))
			return (false);
	}
	return (bk_cursor_done(&c));
}

struct bk_bytes
bk_hub_properties(struct bk_bytes header)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, header.data, header.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_HEADER_PROPERTIES, BK_PB_BYTES))
			return (f.bytes);
	}
	return ((struct bk_bytes){NULL, 0});
}

int
bk_hub_map_put(struct bk_buf *map, struct bk_bytes key, struct bk_bytes value)
{
	uint8_t *start = bk_buf_reserve(map, key.len + value.len + 60);
	struct bk_pb_part entry;
	uint8_t *p;

	if (start == NULL)
		return (-1);
	p = bk_pb_begin(&entry, start, F_MAP_ENTRY, key.len + value.len + 4);
	p += bk_pb_put_bytes(p, F_ENTRY_KEY, key);
	p += bk_pb_put_bytes(p, F_ENTRY_VALUE, value);
	p = bk_pb_end(&entry, p);
	bk_buf_commit(map, (size_t)(p - start));
	return (0);
}

int
bk_hub_header_put(struct bk_buf *out, struct bk_bytes map)
{
	uint8_t *p = bk_buf_reserve(out, map.len + 20);

	if (p == NULL)
		return (-1);
	bk_buf_commit(out, bk_pb_put_bytes(p, F_HEADER_PROPERTIES, map));
	return (0);
}

int
bk_hub_header_put_encrypted(struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, BK_HUB_SMALL);

	if (p == NULL)
		return (-1);
	bk_buf_commit(out,
	    (size_t)(bk_hub_put_uint(p, F_HEADER_ENCRYPTED, 1) - p));
	return (0);
}

bool
bk_hub_header_encrypted(struct bk_bytes header)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, header.data, header.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_HEADER_ENCRYPTED, BK_PB_VARINT))
			return (f.varint != 0);
	}
	return (false);
}

size_t
bk_hub_message_max_size(const struct bk_hub_message *m)
{
	return (m->body.len + m->region.len + m->vector.len + m->header.len +
	    BK_HUB_SMALL);
}

uint8_t *
bk_hub_message_write(const struct bk_hub_message *m, uint8_t *p)
{
	p += bk_pb_put_bytes(p, F_MSG_BODY, m->body);
	p = bk_hub_put_bytes(p, F_MSG_REGION, m->region);
	if (m->has_id)
		p = bk_hub_id_write(p, F_MSG_ID, m->id, m->vector);
	p = bk_hub_put_bytes(p, F_MSG_HEADER, m->header);
	p = bk_hub_put_nonzero(p, F_MSG_TIME, (uint64_t)m->time_ms);
	return (bk_hub_put_nonzero(p, F_MSG_RESTORE_ID, m->restore_id));
}

int
bk_hub_message_put(const struct bk_hub_message *m, struct bk_buf *out)
{
	uint8_t *p = bk_buf_reserve(out, bk_hub_message_max_size(m));

	if (p == NULL)
		return (-1);
	bk_buf_commit(out, (size_t)(bk_hub_message_write(m, p) - p));
	return (0);
}

bool
bk_hub_message_from_region(struct bk_bytes bytes, const char *region)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f))
		if (bk_pb_is(&f, F_MSG_REGION, BK_PB_BYTES))
			return (f.bytes.len == strlen(region) &&
			    memcmp(f.bytes.data, region, f.bytes.len) == 0);
	return (false);
}

enum bk_status
bk_hub_message_decode(struct bk_bytes bytes, struct bk_hub_message *m)
{
	struct bk_cursor c;
	struct bk_pb_field f;

	memset(m, 0, sizeof(*m));
	bk_cursor_init(&c, bytes.data, bytes.len);
	while (bk_pb_next(&c, &f)) {
		if (bk_pb_is(&f, F_MSG_BODY, BK_PB_BYTES)) {
			m->body = f.bytes;
		} else if (bk_pb_is(&f, F_MSG_REGION, BK_PB_BYTES)) {
			m->region = f.bytes;
		} else if (bk_pb_is(&f, F_MSG_ID, BK_PB_BYTES)) {
			m->has_id = true;
			if (!bk_hub_id_decode(f.bytes, &m->id, &m->vector))
				return (BK_EPROTO);
		} else if (bk_pb_is(&f, F_MSG_HEADER, BK_PB_BYTES)) {
			m->header = f.bytes;
			if (!bk_hub_header_valid(f.bytes))
				return (BK_EPROTO);
		} else if (bk_pb_is(&f, F_MSG_TIME, BK_PB_VARINT)) {
			m->time_ms = (int64_t)f.varint;
		} else if (bk_pb_is(&f, F_MSG_RESTORE_ID, BK_PB_VARINT)) {
			m->restore_id = f.varint;
		}
	}
	if (!bk_cursor_done(&c) || m->body.data == NULL)
		return (BK_EPROTO);
	return (BK_OK);
}
