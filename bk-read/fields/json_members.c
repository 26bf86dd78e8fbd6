/* json_members.c - takes fields from the JSON object that ends a line. */
#include "bk-read/fields/fields_impl.h"

#include "format/journal_json.h"

static inline bool
next_member(struct fields *f, struct bk_json_scan *s, struct bk_json_member *m)
{
	if (!bk_json_next(s, m))
		return (false);
	if (m->key_has_escapes)
		m->key = unescape(f, m->key, &f->member_name);
	return (true);
}

static struct bk_bytes
last_member(struct fields *f, struct bk_bytes object, struct bk_bytes name)
{
	struct bk_bytes value = {0};
	struct bk_json_member m;

	for (struct bk_json_scan s = bk_json_scan(object);
	     next_member(f, &s, &m);)
		if (bk_bytes_equal(m.key, name))
			value = m.value;
	return (value);
}

/* Looks up a name such as a.b in a JSON value: first the member a.b, and then b inside the
 * member a. Returns NULL data if neither exists. */
static struct bk_bytes
descend(struct fields *f, struct bk_bytes object, struct bk_bytes name)
{
	struct bk_bytes value = {0};

	if (object.data == NULL || *object.data != '{')
		return (value);
	value = last_member(f, object, name);
	for (size_t dot = 0; value.data == NULL && dot < name.len; dot++)
		if (name.data[dot] == '.')
			value = descend(f,
			    last_member(f, object,
				(struct bk_bytes){name.data, dot}),
			    (struct bk_bytes){name.data + dot + 1,
				name.len - dot - 1});
	return (value);
}

static bool
scan_object(struct fields *f, struct bk_bytes object)
{
	struct bk_json_scan s = bk_json_scan(object);
	struct bk_json_member m;

	begin_scan(f);
	while (next_member(f, &s, &m))
		offer(f, m.key, m.value);
	return (s.is_valid);
}

static struct bk_bytes
decode_json(struct fields *f, struct key *k)
{
	struct bk_bytes value;
	uint8_t *out;

	if (*k->raw.data == '"')
		return (unescape(f, bk_json_unquote(k->raw), &k->decoded));
	if (f->o->journal && *k->raw.data == '[' &&
	    (out = reserve(f, &k->decoded, k->raw.len)) != NULL &&
	    bk_journal_last_value(k->raw, out, &value))
		return (value.data != NULL ? value : bk_text_bytes("null"));
	return (k->raw);
}

size_t
json_members_read(struct fields *f, struct bk_bytes line)
{
	struct bk_bytes object = line;

	while (object.len > 0 && is_blank(object.data[object.len - 1]))
		object.len--;
	if (object.len == 0 || object.data[object.len - 1] != '}')
		return (line.len);
	if (*object.data != '{' || !scan_object(f, object)) {
		size_t start = bk_json_object_start(object);

		object =
		    (struct bk_bytes){object.data + start, object.len - start};
		if (!scan_object(f, object))
			return (line.len);
	}
	for (size_t i = 0; i < f->n; i++) {
		struct key *k = &f->keys[i];

		if (k->raw.data == NULL && k->has_other_parent)
			k->raw = descend(f, object, k->name);
		else if (k->raw.data == NULL && k->parent.data != NULL)
			k->raw = descend(f, k->parent,
			    (struct bk_bytes){k->name.data + k->head_len + 1,
				k->name.len - k->head_len - 1});
		if (k->raw.data != NULL && f->values[i].data == NULL)
			set_value(f, i, decode_json(f, k));
	}
	return ((size_t)(object.data - line.data));
}
