/*
 * fields.c - looks for keys in the groups of --grep, in JSON, in an access log's line and in
 * pairs. Each of these steps scans the entry once for all keys, and runs only if a key is
 * still missing.
 */
#include "bk-read/fields/fields_impl.h"

#include "base/text/prefix.h"

#include <stdlib.h>

#define UTF8_BOM "\xef\xbb\xbf"

void
fields_free(struct fields *f)
{
	if (f == NULL)
		return;
	for (size_t i = 0; f->keys != NULL && i < f->n; i++)
		bk_buf_fini(&f->keys[i].decoded);
	for (size_t i = 0; i < f->nexpressions; i++)
		expression_fini(&f->expressions[i]);
	envelope_fini(&f->envelope);
	bk_buf_fini(&f->member_name);
	short_fini(&f->short_format);
	free(f->expressions);
	free(f->values);
	free(f->keys);
	free(f);
}

struct fields *
fields_new(const struct field_options *o, const char *const *keys, size_t n)
{
	struct fields *f = malloc(sizeof(*f));

	if (f == NULL)
		return (NULL);
	*f = (struct fields){o, calloc(n, sizeof(*f->keys)),
	    calloc(n, sizeof(*f->values)), n,
	    .expressions = calloc(o->grep.n + 1, sizeof(*f->expressions))};
	if (f->keys == NULL || f->values == NULL || f->expressions == NULL) {
		fields_free(f);
		return (NULL);
	}
	for (struct key *k = f->keys; k < f->keys + n; k++, keys++) {
		k->text = *keys;
		k->name = bk_text_bytes(k->text);
		f->initials[k->name.data[0]] = true;
		k->head_len = strcspn(k->text, ".");
		while (k->access < ACCESS_FIELDS &&
		    strcmp(k->text, access_keys[k->access]) != 0)
			k->access++;
	}
	groups_compile(f);
	return (f);
}

bool
fields_is_group(const struct fields *f, size_t key)
{
	return (f->keys[key].is_group);
}

void
fields_watch(struct fields *f, fields_key_fn *fn, void *arg)
{
	memset(f->initials, true, sizeof(f->initials));
	f->watcher = fn;
	f->watcher_arg = arg;
}

static void
read_access(struct fields *f, struct bk_bytes line)
{
	struct bk_bytes values[ACCESS_FIELDS];

	if (!access_line_split(line, values))
		return;
	for (size_t i = 0; i < f->n; i++) {
		struct key *k = &f->keys[i];

		if (f->values[i].data == NULL && k->access < ACCESS_FIELDS &&
		    values[k->access].data != NULL)
			set_value(f, i,
			    unescape(f, values[k->access], &k->decoded));
	}
	for (size_t i = 0; f->watcher != NULL && i < ACCESS_FIELDS; i++)
		if (values[i].data != NULL)
			f->watcher(f->watcher_arg,
			    bk_text_bytes(access_keys[i]));
}

const struct bk_bytes *
fields_read(struct fields *f, struct bk_bytes payload, const char **failure)
{
	struct bk_bytes text =
	    envelope_remove(&f->envelope, payload, &f->lacks_memory);
	struct bk_bytes line;
	/* The length of the line without a final JSON object. */
	size_t before_json = 0;
	bool has_failed;

	f->missing = f->n;
	for (size_t i = 0; i < f->n; i++)
		f->values[i].data = NULL;
	if (f->nexpressions > 0)
		groups_read(f, text, payload);
	line = without_cr(take_line(&text));
	if (bk_begins_with(line, UTF8_BOM))
		line = (struct bk_bytes){line.data + strlen(UTF8_BOM),
		    line.len - strlen(UTF8_BOM)};
	if (f->missing > 0)
		before_json = json_members_read(f, line);
	if (f->missing > 0 && before_json > 0)
		read_access(f, line);
	if (f->missing > 0 && before_json > 0)
		pairs_read(f, line, before_json);
	if (f->lacks_memory)
		f->failure = "out of memory";
	has_failed = f->lacks_memory || (f->failure != NULL && failure != NULL);
	if (has_failed && failure != NULL)
		*failure = f->failure;
	f->failure = NULL;
	f->lacks_memory = false;
	return (has_failed ? NULL : f->values);
}
