/*
 * field_list.c - lists all fields of an entry.
 *
 * A first scan only collects names that may be keys. They are then looked up as --where
 * looks them up, so that the rules for values exist only once.
 */
#include "bk-read/fields/field_list.h"

#include "base/xalloc.h"
#include "bk-read/fields/fields_impl.h"
#include "format/json.h"

#include <stdlib.h>

constexpr size_t NAMES_MAX = 256;
constexpr size_t NAME_BYTES = 255;
constexpr size_t VALUE_BYTES = 64 * 1024;
/* Each part of each name may cost a scan of the entry. This limits the bytes of all
 * scans. */
constexpr size_t SCAN_BYTES = 256 * 1024 * 1024;

struct names {
	char texts[NAMES_MAX][NAME_BYTES + 1];
	size_t lengths[NAMES_MAX], n;
	size_t parts[NAMES_MAX]; /* The number of dots, plus 1. */
};

struct field_list {
	const struct field_options *o;
	struct fields *scanner;
	/* The names of the entry begin with the `ngroups` of --grep. Those of an earlier entry
	 * remain valid up to the index `nknown`. */
	struct names found;
	size_t ngroups, nknown;
	/* It has the first `nkeys` names, and is kept while the entries have the same. */
	struct fields *reader;
	size_t nkeys;
	/* Each of those names as JSON with a colon, from its offset up to the next one. */
	struct bk_buf labels;
	size_t label_offsets[NAMES_MAX + 1];
	const char *keys[NAMES_MAX];
	size_t entry_bytes,
	    budget; /* The budget is what remains of SCAN_BYTES. */
	bool has_omitted;
	struct bk_buf member_name;
};

/* Returns whether --where and %{KEY} would take the name for a key, and JSON can hold
 * it. */
static bool
is_usable(struct bk_bytes name)
{
	static const char signs[] = "=<>~}"; /* The NUL counts too. */

	if (name.len == 0 || name.len > NAME_BYTES || is_blank(*name.data) ||
	    is_blank(name.data[name.len - 1]) || name.data[name.len - 1] == '!')
		return (false);
	for (size_t i = 0; i < name.len; i++)
		if (memchr(signs, name.data[i], sizeof(signs)) != nullptr)
			return (false);
	return (bk_utf8_valid(name));
}

static struct bk_bytes
name_at(const struct names *names, size_t i)
{
	return ((struct bk_bytes){(const uint8_t *)names->texts[i],
	    names->lengths[i]});
}

/* Returns false if the budget does not allow for this many bytes. */
static bool
spend(struct field_list *l, size_t bytes)
{
	bool is_allowed = bytes <= l->budget;

	l->budget -= is_allowed ? bytes : 0;
	l->has_omitted |= !is_allowed;
	return (is_allowed);
}

static void
add_name(void *arg, struct bk_bytes name)
{
	struct field_list *l = arg;
	struct names *found = &l->found;
	size_t parts = 1;

	if (l->has_omitted &&
	    (found->n == NAMES_MAX || l->budget < l->entry_bytes))
		return;
	if (found->n < l->nknown &&
	    bk_bytes_equal(name, name_at(found, found->n))) {
		if (spend(l, found->parts[found->n] * l->entry_bytes))
			found->n++;
		return;
	}
	for (size_t i = 0; i < found->n; i++)
		if (bk_bytes_equal(name, name_at(found, i)))
			return;
	if (found->n == NAMES_MAX || !is_usable(name)) {
		l->has_omitted = true;
		return;
	}
	for (size_t i = 0; i < name.len; i++)
		parts += name.data[i] == '.';
	if (!spend(l, parts * l->entry_bytes))
		return;
	memcpy(found->texts[found->n], name.data, name.len);
	found->texts[found->n][name.len] = '\0';
	found->parts[found->n] = parts;
	found->lengths[found->n++] = name.len;
	l->nknown = found->n;
	l->nkeys = 0;
}

/* Adds PREFIX.name for the members of an object, and descends into those that are objects,
 * even broken ones. The length of a name limits the recursion. */
static void
add_members(void *arg, struct bk_bytes object, struct bk_bytes prefix)
{
	struct field_list *l = arg;
	struct bk_json_scan scan = bk_json_scan(object);
	size_t at = prefix.len > 0 ? prefix.len + 1 : 0;
	struct bk_json_member m;
	uint8_t path[NAME_BYTES];

	for (bool is_complete = true; is_complete;) {
		is_complete = bk_json_next_lenient(&scan, &m);
		if (!is_complete && (scan.flaw == nullptr || m.value.len == 0))
			return;
		if (m.key_has_escapes)
			m.key = unescape(m.key, &l->member_name);
		if (at + m.key.len > sizeof(path)) {
			l->has_omitted = true;
			continue;
		}
		if (at > 0) {
			memcpy(path, prefix.data, prefix.len);
			path[prefix.len] = '.';
		}
		memcpy(path + at, m.key.data, m.key.len);
		m.key = (struct bk_bytes){path, at + m.key.len};
		if (is_complete && at > 0)
			add_name(l, m.key);
		if (m.key.len > 0 && m.value.len > 0 && *m.value.data == '{' &&
		    spend(l, m.value.len))
			add_members(l, m.value, m.key);
	}
}

static void
add_groups(struct field_list *l, const char *pattern)
{
	struct expression e = {};
	const char *name;

	expression_init(&e, "grep", pattern, l->o->ignore_case);
	for (size_t i = 0;
	     (name = bk_regex_group_name(e.forms[FORM_MAIN], i)) != nullptr;
	     i++)
		add_name(l, bk_text_bytes(name));
	expression_fini(&e);
}

struct field_list *
field_list_new(const struct field_options *o)
{
	/* While this key is missing, the scanner goes through all sources of fields. */
	static const char *const absent = "=\n\xff";
	struct field_list *l = xcalloc(1, sizeof(*l));

	l->scanner = fields_new(o, &absent, 1);
	l->o = o;
	fields_watch(l->scanner, add_name, l);
	l->scanner->object_watcher = add_members;
	for (size_t i = 0; i < NAMES_MAX; i++)
		l->keys[i] = l->found.texts[i];
	for (size_t i = 0; i < o->grep.n; i++)
		add_groups(l, o->grep.values[i]);
	l->ngroups = l->found.n;
	return (l);
}

void
field_list_free(struct field_list *l)
{
	if (l == nullptr)
		return;
	fields_free(l->scanner);
	fields_free(l->reader);
	bk_buf_fini(&l->member_name);
	bk_buf_fini(&l->labels);
	free(l);
}

static void
make_labels(struct field_list *l)
{
	l->labels.end = 0;
	for (size_t i = 0; i < l->nkeys; i++) {
		xcheck(bk_json_string(&l->labels, name_at(&l->found, i)));
		xbuf_put_u8(&l->labels, ':');
		l->label_offsets[i + 1] = l->labels.end;
	}
}

/* Returns the values of the names that were found. */
static const struct bk_bytes *
read_values(struct field_list *l, struct bk_bytes payload)
{
	if (l->nkeys != l->found.n || l->reader == nullptr) {
		fields_free(l->reader);
		l->nkeys = l->found.n;
		l->reader = fields_new(l->o, l->keys, l->nkeys);
		make_labels(l);
	}
	return (fields_read(l->reader, payload, nullptr));
}

/* Returns whether the field is an object whose members are listed in its place. */
static bool
is_parent(const struct names *names, const struct bk_bytes *values, size_t i)
{
	size_t len = names->lengths[i];

	if (values[i].len == 0 || *values[i].data != '{')
		return (false);
	for (size_t k = 0; k < names->n; k++)
		if (values[k].data != nullptr && names->lengths[k] > len &&
		    names->texts[k][len] == '.' &&
		    memcmp(names->texts[k], names->texts[i], len) == 0)
			return (true);
	return (false);
}

/* Appends the object with the values that are UTF-8 or, in base64, with the others. Returns
 * the number of the values that belong in the other object. */
static int
put_object(struct field_list *l, const struct bk_bytes *values, bool is_base64,
    struct bk_buf *out)
{
	auto put_value = is_base64 ? bk_json_base64 : bk_json_string;
	const char *start = is_base64 ? "\"fields_b64\":{" : "\"fields\":{";
	const size_t *offsets = l->label_offsets;
	int nothers = 0;

	xbuf_put(out, start, strlen(start));
	for (size_t i = 0, n = 0; i < l->found.n; i++) {
		if (values[i].data == nullptr ||
		    is_parent(&l->found, values, i))
			continue;
		if (values[i].len > VALUE_BYTES) {
			l->has_omitted = true;
		} else if (bk_utf8_valid(values[i]) == is_base64) {
			nothers++;
		} else {
			if (n++ > 0)
				xbuf_put_u8(out, ',');
			xbuf_put(out, l->labels.data + offsets[i],
			    offsets[i + 1] - offsets[i]);
			xcheck(put_value(out, values[i]));
		}
	}
	xbuf_put(out, "},", 2);
	return (nothers);
}

void
field_list_put(struct field_list *l, struct bk_bytes payload,
    struct bk_buf *out)
{
	const struct bk_bytes *values = nullptr;

	l->found.n = l->ngroups;
	l->entry_bytes = payload.len;
	l->budget = SCAN_BYTES;
	l->has_omitted = false;
	(void)fields_read(l->scanner, payload, nullptr);
	if (l->found.n > 0)
		values = read_values(l, payload);
	if (put_object(l, values, false, out) > 0)
		(void)put_object(l, values, true, out);
	if (l->has_omitted)
		xbuf_printf(out, "\"fields_omitted\":true,");
}
