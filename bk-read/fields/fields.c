/*
 * fields.c - looks for keys in the groups of --grep, in an entry's first line, in the journal's
 * MESSAGE and in a syslog header. Each step scans its text once for all keys, and runs only
 * if a key is still missing.
 */
#include "bk-read/fields/fields_impl.h"

#include "base/text/prefix.h"
#include "base/text/text.h"
#include "base/xalloc.h"
#include "bk-read/fields/priority.h"
#include "format/journal_json.h"

#include <assert.h>
#include <stdlib.h>

void
fields_free(struct fields *f)
{
	if (f == NULL)
		return;
	for (size_t i = 0; f->keys != NULL && i < f->n; i++) {
		bk_buf_fini(&f->keys[i].decoded);
		bk_buf_fini(&f->keys[i].without_colours);
	}
	for (size_t i = 0; i < f->nexpressions; i++)
		expression_fini(&f->expressions[i]);
	envelope_fini(&f->envelope);
	bk_buf_fini(&f->member_name);
	bk_buf_fini(&f->pair_name);
	bk_buf_fini(&f->member);
	bk_buf_fini(&f->message);
	bk_buf_fini(&f->plain_message);
	short_fini(&f->short_format);
	free(f->expressions);
	free(f->values);
	free(f->keys);
	free(f);
}

struct fields *
fields_new(const struct field_options *o, const char *const *keys, size_t n)
{
	struct fields *f = xmalloc(sizeof(*f));

	*f = (struct fields){o, xcalloc(n, sizeof(*f->keys)),
	    xcalloc(n, sizeof(*f->values)), n,
	    .expressions = xcalloc(o->grep.n + 1, sizeof(*f->expressions))};
	for (struct key *k = f->keys; k < f->keys + n; k++, keys++) {
		k->text = *keys;
		k->name = bk_text_bytes(k->text);
		f->initials[k->name.data[0]] = true;
		f->scanned.initials[k->name.data[0]] = true;
		k->head_len = strcspn(k->text, ".");
		while (k->access < ACCESS_FIELDS &&
		    strcmp(k->text, access_keys[k->access]) != 0)
			k->access++;
		if (k->access < ACCESS_FIELDS)
			f->wanted_access |= 1U << k->access;
		f->wants_priority |= priority_value(0, k->text) != NULL;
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
	memset(f->scanned.initials, true, sizeof(f->scanned.initials));
	f->wanted_access = ~0U;
	f->wants_priority = true;
	f->watcher = fn;
	f->watcher_arg = arg;
}

void
fields_follow(struct fields *f, struct fields *leader)
{
	for (size_t i = 0; i <= UINT8_MAX; i++)
		leader->scanned.initials[i] |= f->initials[i];
	f->leader = &leader->scanned;
}

void
fields_expect_same_entry(struct fields *f)
{
	assert(f->leader != nullptr);
	f->has_leader_scanned = true;
}

/* With `is_journal`, an array stands for bytes or for a repeated field. */
static struct bk_bytes
decode_json(struct bk_bytes json, struct bk_buf *space, bool is_journal)
{
	struct bk_bytes value;
	uint8_t *out;

	if (*json.data == '"')
		return (unescape(bk_json_unquote(json), space));
	if (is_journal && *json.data == '[') {
		out = xbuf_reserve(space, json.len + 1);
		if (bk_journal_last_value(json, out, &value))
			return (
			    value.data != NULL ? value : bk_text_bytes("null"));
	}
	return (json);
}

static struct bk_bytes
decode_array(struct fields *f, struct key *k, bool is_journal)
{
	struct bk_bytes value = decode_json(k->raw, &k->decoded, is_journal);
	bool is_decoded = value.data != k->raw.data;

	k->is_journal_list = is_decoded && bk_journal_is_list(k->raw);
	/* With this space, fields_next_member() cannot fail. */
	if ((!is_decoded || k->is_journal_list)) {
		(void)xbuf_reserve(&f->member, k->raw.len + 1);
		k->array = bk_json_scan(k->raw);
	}
	if (!is_decoded)
		return (value);
	/* The journal stores a text with raw colour codes as an array of bytes. */
	return (envelope_remove_colours(value, &k->without_colours));
}

static inline struct bk_bytes
decode(struct fields *f, struct key *k, bool is_journal)
{
	uint8_t *out;

	switch (k->spelling) {
	case SPELLING_JSON:
		return (*k->raw.data == '[' ?
			decode_array(f, k, is_journal) :
			decode_json(k->raw, &k->decoded, false));
	case SPELLING_ACCESS:
		return (unescape(k->raw, &k->decoded));
	case SPELLING_LOGFMT:
		if (memchr(k->raw.data, '\\', k->raw.len) != NULL) {
			out = xbuf_reserve(&k->decoded, k->raw.len + 1);
			return ((struct bk_bytes){out,
			    bk_logfmt_unescape(k->raw, out)});
		}
		break;
	case SPELLING_PLAIN:
		break;
	}
	return (k->raw);
}

/* Sets the missing keys that have a value of at least this rank. */
static inline void
accept_offers(struct fields *f, enum rank rank, bool is_journal)
{
	for (size_t i = 0; i < f->n; i++)
		if (f->keys[i].rank >= rank && f->values[i].data == NULL)
			set_value(f, i, decode(f, &f->keys[i], is_journal));
}

static void
read_access(struct fields *f)
{
	struct bk_bytes values[ACCESS_FIELDS];

	if (!access_line_split(f->line, f->wanted_access, values))
		return;
	for (struct key *k = f->keys; k < f->keys + f->n; k++)
		if (k->access < ACCESS_FIELDS && values[k->access].data != NULL)
			offer(k, RANK_ACCESS, SPELLING_ACCESS,
			    values[k->access]);
	for (size_t i = 0; f->watcher != NULL && i < ACCESS_FIELDS; i++)
		if (values[i].data != NULL)
			watch(f, bk_text_bytes(access_keys[i]));
	accept_offers(f, RANK_ACCESS, false);
}

/* Returns the first JSON object of a line, even inside quotes, or else `end`. */
static inline const uint8_t *
first_object(const uint8_t *p, const uint8_t *end)
{
	if (bk_begins_with(between(p, end), "{\""))
		return (p);
	for (; (p = memchr(p, '{', (size_t)(end - p))) != NULL; p++)
		if (json_begins_object(p, end))
			return (p);
	return (end);
}

/* Reads the line's first object if it is well formed and has the highest rank. */
static inline bool
read_final_object(struct fields *f, struct bk_bytes text)
{
	const struct object *o;

	if (text.data > f->line.data && text.data[-1] == '=')
		return (false);
	o = json_object_scan(f, text);
	if (o->scan.flaw != NULL ||
	    skip_blanks(o->scan.at, o->scan.end) != o->scan.end)
		return (false);
	json_object_offer(f, o, RANK_FINAL_OBJECT, (struct bk_bytes){0});
	return (true);
}

/* Sets the missing keys from a line. `is_journal` is for decode_json(). */
static void
read_line(struct fields *f, struct bk_bytes line, bool is_journal)
{
	const uint8_t *end = line.data + line.len;
	const uint8_t *object = first_object(line.data, end);
	/* The text before this has not been searched for pairs. */
	const uint8_t *limit = object;

	f->line = line;
	f->noted_end = line.data;
	f->nknown = 0;
	for (struct key *k = f->keys; k < f->keys + f->n; k++)
		k->rank = RANK_NONE;
	if (object < end) {
		bool is_final = read_final_object(f, between(object, end));

		/* Only a scan of the whole line can find any other final object. */
		if (!is_final) {
			pairs_read(f, end);
			limit = line.data;
		}
		accept_offers(f, RANK_FINAL_OBJECT, is_journal);
		if (is_final && object == line.data)
			return;
	}
	if (f->missing > 0 && f->wanted_access != 0)
		read_access(f);
	if (f->missing == 0)
		return;
	pairs_read(f, limit);
	accept_offers(f, RANK_OBJECT, false);
}

static inline struct bk_bytes
first_line(struct bk_bytes text)
{
	struct bk_bytes line = without_cr(take_line(&text));

	if (bk_begins_with(line, BK_BOM))
		line =
		    between(line.data + strlen(BK_BOM), line.data + line.len);
	return (line);
}

/* Returns the first line of a journal entry's MESSAGE, or NULL data. */
static struct bk_bytes
message_line(struct fields *f, struct bk_bytes entry)
{
	struct bk_bytes message =
	    json_member(f, entry, bk_text_bytes("MESSAGE"));

	if (message.data == NULL)
		return (message);
	message = decode_json(message, &f->message, true);
	return (
	    first_line(envelope_remove_colours(message, &f->plain_message)));
}

static void
read_priority(struct fields *f, struct bk_bytes line)
{
	int priority = priority_take(&line);

	if (priority == -1)
		return;
	for (size_t i = 0; i < f->n; i++) {
		const char *value = priority_value(priority, f->keys[i].text);

		if (value != NULL && f->values[i].data == NULL)
			set_value(f, i, bk_text_bytes(value));
	}
	watch(f, bk_text_bytes(PRIORITY_SEVERITY));
	watch(f, bk_text_bytes(PRIORITY_FACILITY));
}

static void
read_text(struct fields *f, struct bk_bytes text)
{
	struct bk_bytes line = first_line(text);

	read_line(f, line, f->o->journal);
	if (f->missing > 0 && f->o->journal &&
	    (line = message_line(f, line)).data != NULL)
		read_line(f, line, false);
	if (f->missing > 0 && f->wants_priority)
		read_priority(f, f->line);
}

const struct bk_bytes *
fields_read(struct fields *f, struct bk_bytes payload, const char **failure)
{
	struct bk_bytes text = envelope_remove(&f->envelope, payload);
	bool has_failed;

	f->missing = f->n;
	f->scanned.is_complete = false;
	for (size_t i = 0; i < f->n; i++) {
		f->values[i].data = f->keys[i].unread_line.data = NULL;
		f->keys[i].array.at = NULL;
	}
	if (f->nexpressions > 0)
		groups_read(f, text, payload);
	if (f->missing > 0)
		read_text(f, text);
	has_failed = f->failure != NULL && failure != NULL;
	if (has_failed)
		*failure = f->failure;
	f->failure = NULL;
	f->has_leader_scanned = false;
	return (has_failed ? NULL : f->values);
}

struct bk_bytes
fields_next_member(struct fields *f, size_t key)
{
	struct key *k = &f->keys[key];
	struct bk_json_member m;

	if (k->array.at == NULL || !bk_json_next_lenient(&k->array, &m))
		return ((struct bk_bytes){0});
	return (decode_json(m.value, &f->member, k->is_journal_list));
}

struct bk_bytes
fields_unread_line(const struct fields *f, size_t key)
{
	return (f->keys[key].unread_line);
}

bool
fields_had_colours(const struct fields *f)
{
	return (f->envelope.had_colours);
}
