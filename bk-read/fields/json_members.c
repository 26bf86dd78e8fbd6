/* json_members.c - takes fields from a JSON object, which may be flawed or cut off. */
#include "bk-read/fields/fields_impl.h"

#include <sys/param.h>

bool
json_begins_object(const uint8_t *brace, const uint8_t *end)
{
	const uint8_t *p = skip_blanks(brace + 1, end);

	return (p < end && *p == '"' &&
	    (p = bk_json_string_end(p, end)) < end &&
	    comes_next(p + 1, end, ':'));
}

/* The name is also decoded if the member is broken. */
static inline bool
next_member(struct fields *f, struct bk_json_scan *s, struct bk_json_member *m)
{
	bool is_complete = bk_json_next_lenient(s, m);

	if ((is_complete || m->value.data != NULL) && m->key_has_escapes)
		m->key = unescape(m->key, &f->member_name);
	return (is_complete);
}

/* Scans an object of the current line only once, however many keys lead through it. */
static const struct known_object *
know_object(struct fields *f, struct bk_bytes text)
{
	struct known_object *o = f->known;
	struct bk_json_scan s;

	for (; o < f->known + MIN(f->nknown, KNOWN_OBJECTS); o++)
		if (o->text.data == text.data && o->text.len == text.len)
			return (o);
	o = &f->known[f->nknown++ % KNOWN_OBJECTS];
	o->text = text;
	o->rest = s = bk_json_scan(text);
	for (o->n = 0; s.closer == '}' && o->n < KNOWN_MEMBERS &&
	     bk_json_next_lenient(&s, &o->members[o->n]) &&
	     !o->members[o->n].key_has_escapes;
	     o->n++)
		o->rest = s;
	return (o);
}

/* Returns the last complete member with this name. Sets *broken to the rest of the text if
 * the member with the flaw has the name. */
static struct bk_bytes
last_member(struct fields *f, struct bk_bytes object, struct bk_bytes name,
    struct bk_bytes *broken)
{
	const struct known_object *o = know_object(f, object);
	struct bk_json_scan s = o->rest;
	struct bk_bytes value = {0};
	struct bk_json_member m;

	*broken = value;
	if (s.closer != '}')
		return (value);
	for (size_t i = 0; i < o->n; i++)
		if (bk_bytes_equal(o->members[i].key, name))
			value = o->members[i].value;
	while (next_member(f, &s, &m))
		if (bk_bytes_equal(m.key, name))
			value = m.value;
	if (m.value.data != NULL && bk_bytes_equal(m.key, name))
		*broken = m.value;
	return (value);
}

struct bk_bytes
json_member(struct fields *f, struct bk_bytes object, struct bk_bytes name)
{
	return (last_member(f, object, name, &(struct bk_bytes){0}));
}

static inline struct bk_bytes
after_dot(struct bk_bytes name, size_t dot)
{
	return (between(name.data + dot + 1, name.data + name.len));
}

/* Looks up a name such as a.b in a JSON value: first the member a.b, and then b inside the
 * member a, even if that is broken. Returns NULL data if neither exists. */
static struct bk_bytes
descend(struct fields *f, struct key *k, struct bk_bytes object,
    struct bk_bytes name)
{
	struct bk_bytes value = {0}, parent, broken;

	if (object.len == 0 || *object.data != '{')
		return (value);
	value = last_member(f, object, name, &broken);
	if (broken.data != NULL)
		k->unread_line = f->line;
	for (size_t dot = 0; value.data == NULL && dot < name.len; dot++) {
		if (name.data[dot] != '.')
			continue;
		parent = last_member(f, object,
		    (struct bk_bytes){name.data, dot}, &broken);
		value = descend(f, k, parent.data != NULL ? parent : broken,
		    after_dot(name, dot));
	}
	return (value);
}

/* Records a member in each key that it matches, or of which it may be a parent. */
static inline void
note_member(struct fields *f, struct bk_bytes name, struct bk_bytes value)
{
	for (struct key *k = f->keys; k < f->keys + f->n; k++) {
		if (name.len < k->head_len || name.len > k->name.len ||
		    memcmp(name.data, k->name.data, name.len) != 0)
			continue;
		if (name.len == k->name.len)
			k->member = value;
		else if (name.len == k->head_len)
			k->parent = value;
		else
			k->has_other_parent = true;
	}
	watch(f, name);
}

static inline void
note_members(struct fields *f, const struct scanned *s)
{
	for (const struct bk_json_member *m = s->members; m < s->members + s->n;
	     m++) {
		struct bk_bytes name = m->key_has_escapes ?
		    unescape(m->key, &f->member_name) :
		    m->key;

		if (may_be_wanted(f, name))
			note_member(f, name, m->value);
	}
}

/* Fills f->scanned. If the members do not fit, it notes the earlier ones at once. */
static inline void
scan_members(struct fields *f, struct bk_bytes text)
{
	struct scanned *s = &f->scanned;
	struct bk_json_scan *scan = &s->object.scan;

	s->object.text = text;
	s->is_complete = true;
	bk_json_scan_object(scan, text);
	for (s->n = 0;;) {
		s->n += bk_json_next_plain(scan, s->initials, s->members + s->n,
		    SCANNED_MEMBERS - s->n);
		if (s->n == SCANNED_MEMBERS) {
			note_members(f, s);
			s->n = 0;
			s->is_complete = false;
		} else if (bk_json_next_lenient(scan, &s->members[s->n])) {
			s->n++;
		} else {
			return;
		}
	}
}

const struct object *
json_object_scan(struct fields *f, struct bk_bytes text)
{
	const struct scanned *s = f->leader;
	bool is_known = f->has_leader_scanned && s->is_complete &&
	    s->object.text.data == text.data && s->object.text.len == text.len;

	for (struct key *k = f->keys; k < f->keys + f->n; k++) {
		k->member.data = k->parent.data = NULL;
		k->has_other_parent = false;
	}
	if (!is_known) {
		scan_members(f, text);
		s = &f->scanned;
	}
	note_members(f, s);
	return (&s->object);
}

/* Returns whether `name` is the key, or its part after one of its dots. */
static bool
ends_key(const struct key *k, struct bk_bytes name)
{
	size_t at = k->name.len - name.len;

	return (name.len <= k->name.len &&
	    (at == 0 || k->name.data[at - 1] == '.') &&
	    memcmp(k->name.data + at, name.data, name.len) == 0);
}

void
json_note_stray_member(struct fields *f, struct bk_bytes name)
{
	for (struct key *k = f->keys; k < f->keys + f->n; k++)
		if (ends_key(k, name))
			k->unread_line = f->line;
}

/* Notes each "NAME": after a flaw. The quotes need not be paired there. */
static void
note_unread_members(struct fields *f, const uint8_t *p, const uint8_t *end)
{
	/* A line may have very many flawed objects. */
	if (end <= f->noted_end)
		return;
	f->noted_end = end;
	for (const uint8_t *name = NULL;
	     (p = memchr(p, '"', (size_t)(end - p))) != NULL; name = ++p)
		if (name != NULL && comes_next(p + 1, end, ':'))
			json_note_stray_member(f, between(name, p));
}

static struct bk_bytes
find_member(struct fields *f, const struct object *o, struct key *k)
{
	if (k->member.data != NULL)
		return (k->member);
	if (k->has_other_parent || o->scan.flaw != NULL)
		return (descend(f, k, o->text, k->name));
	if (k->parent.data != NULL)
		return (
		    descend(f, k, k->parent, after_dot(k->name, k->head_len)));
	return (k->member);
}

static inline bool
is_inside_pair(const struct key *k, struct bk_bytes pair)
{
	return (pair.len > 0 && pair.len < k->name.len &&
	    k->name.data[pair.len] == '.' &&
	    memcmp(k->name.data, pair.data, pair.len) == 0);
}

void
json_object_offer(struct fields *f, const struct object *o, enum rank rank,
    struct bk_bytes pair)
{
	for (struct key *k = f->keys; k < f->keys + f->n; k++) {
		struct bk_bytes value = {0};

		if (is_inside_pair(k, pair))
			value = descend(f, k, o->text,
			    after_dot(k->name, pair.len));
		if (value.data == NULL)
			value = find_member(f, o, k);
		if (value.data != NULL)
			offer(k, rank, SPELLING_JSON, value);
	}
	if (f->object_watcher != NULL) {
		f->object_watcher(f->watcher_arg, o->text,
		    (struct bk_bytes){0});
		if (pair.len > 0)
			f->object_watcher(f->watcher_arg, o->text, pair);
	}
	if (o->scan.flaw != NULL)
		note_unread_members(f, o->scan.flaw, o->scan.end);
}
