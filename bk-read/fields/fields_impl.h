/* fields_impl.h - the state and the helpers that the sources of fields share. */
#ifndef READ_FIELDS_IMPL_H
#define READ_FIELDS_IMPL_H

#include "bk-read/fields/access_line.h"
#include "bk-read/fields/fields.h"
#include "bk-read/journal/short.h"
#include "bk-read/match/envelope.h"
#include "bk-read/match/expression.h"
#include "format/json_scan.h"

struct key {
	const char *text;
	struct bk_bytes name; /* The same text. */
	size_t head_len;      /* The length of the name before its first dot. */
	/* The field of an access log with this name, or else ACCESS_FIELDS. */
	enum access_field access;
	bool is_group;
	/* The last value that the current scan has found, with its quotes and escapes. */
	struct bk_bytes raw;
	/* The last member whose name is the key's part before its first dot. */
	struct bk_bytes parent;
	/* The name of some member is a longer prefix of the key, as a.b is of a.b.c. */
	bool has_other_parent;
	struct bk_buf decoded;
};

struct fields {
	const struct field_options *o;
	struct key *keys;
	struct bk_bytes *values;
	size_t n, missing;
	/* Whether a key begins with this byte. This lets a scan skip most names quickly. */
	bool initials[UINT8_MAX + 1];
	/* One for each --grep if a key is a group, and otherwise none. */
	struct expression *expressions;
	size_t nexpressions;
	struct envelope envelope;
	struct bk_buf member_name;
	struct short_format short_format;
	bool lacks_memory;
	const char *failure; /* Why an expression could not search the entry. */
	fields_key_fn *watcher;
	void *watcher_arg;
};

/* Compiles the expressions of --grep, and keeps those in which a key names a group. */
void groups_compile(struct fields *f);
/* Sets the keys that are groups. `text` is the payload without its envelope. */
void groups_read(struct fields *f, struct bk_bytes text,
    struct bk_bytes payload);
/* Sets the missing keys from the object that ends the line. Returns the offset of that
 * object, or else line.len. */
size_t json_members_read(struct fields *f, struct bk_bytes line);
/* Sets the missing keys from the pairs that begin before the offset `limit`. */
void pairs_read(struct fields *f, struct bk_bytes line, size_t limit);

static inline uint8_t *
reserve(struct fields *f, struct bk_buf *b, size_t len)
{
	uint8_t *space = bk_buf_reserve(b, len + 1);

	if (space == NULL)
		f->lacks_memory = true;
	return (space);
}

/* Returns the text without escapes. It is in `space` if it had any. */
static inline struct bk_bytes
unescape(struct fields *f, struct bk_bytes text, struct bk_buf *space)
{
	uint8_t *out;

	if (memchr(text.data, '\\', text.len) == NULL ||
	    (out = reserve(f, space, text.len)) == NULL)
		return (text);
	return ((struct bk_bytes){out, bk_json_unescape(text, out)});
}

static inline void
set_value(struct fields *f, size_t i, struct bk_bytes value)
{
	f->missing -= f->values[i].data == NULL;
	f->values[i] = value;
}

static inline bool
is_blank(uint8_t c)
{
	return (c == ' ' || c == '\t');
}

static inline void
begin_scan(struct fields *f)
{
	for (struct key *k = f->keys; k < f->keys + f->n; k++) {
		k->raw.data = k->parent.data = NULL;
		k->has_other_parent = false;
	}
}

/* Records a member or pair in each key that it matches, or of which it may be a parent. */
static inline void
offer(struct fields *f, struct bk_bytes name, struct bk_bytes value)
{
	if (name.len > 0 && !f->initials[*name.data])
		return;
	for (struct key *k = f->keys; k < f->keys + f->n; k++) {
		if (name.len < k->head_len || name.len > k->name.len ||
		    memcmp(name.data, k->name.data, name.len) != 0)
			continue;
		if (name.len == k->name.len)
			k->raw = value;
		else if (name.len == k->head_len)
			k->parent = value;
		else
			k->has_other_parent = true;
	}
	if (f->watcher != NULL)
		f->watcher(f->watcher_arg, name);
}

#endif
