/* key_survey.c - notes which keys the entries have, to reveal a misspelled one. */
#include "bk-read/fields/key_survey.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <stdlib.h>

#define NAMES_BYTES 400 /* The list of keys ends at about this length. */
#define NAME_BYTES 64   /* A longer key is not listed. */
/* The keys of later entries are not listed, because that is slow. */
#define LISTED_ENTRIES 1000
/* A thread leaves this many entries to the main survey, each with the rest of its batch. */
constexpr size_t EARLY_ENTRIES = 4;

struct key_survey {
	const char *const *keys;
	size_t nkeys, missing, nentries;
	struct fields *fields;
	/* The keys that were seen, each as " KEY,". */
	struct bk_buf names;
	bool is_seen[];
};

static void
note_name(void *arg, struct bk_bytes key)
{
	struct key_survey *s = arg;
	struct bk_buf *names = &s->names;
	size_t before = names->end;

	if (before > NAMES_BYTES || key.len > NAME_BYTES ||
	    (before > 0 && s->nentries > LISTED_ENTRIES))
		return;
	xbuf_put_u8(names, ' ');
	xcheck(bk_put_escaped(names, key));
	xbuf_put_u8(names, ',');
	if (memmem(names->data, before, names->data + before,
		names->end - before) != NULL)
		names->end = before;
}

static void
mark_seen(struct key_survey *s, size_t key)
{
	if (!s->is_seen[key])
		s->missing--;
	s->is_seen[key] = true;
}

struct key_survey *
key_survey_new(const struct field_options *o, const char *const *keys, size_t n)
{
	struct key_survey *s = xcalloc(1, sizeof(*s) + n * sizeof(bool));

	*s = (struct key_survey){keys, n, n, .fields = fields_new(o, keys, n)};
	fields_watch(s->fields, note_name, s);
	/* A group is missing only because its expression did not match. */
	for (size_t i = 0; i < n; i++)
		if (fields_is_group(s->fields, i))
			mark_seen(s, i);
	return (s);
}

void
key_survey_free(struct key_survey *s)
{
	if (s == NULL)
		return;
	fields_free(s->fields);
	bk_buf_fini(&s->names);
	free(s);
}

const struct bk_bytes *
key_survey_add(struct key_survey *s, struct bk_bytes payload)
{
	const struct bk_bytes *values = fields_read(s->fields, payload, NULL);

	s->nentries++;
	for (size_t i = 0; values != NULL && i < s->nkeys; i++)
		if (values[i].data != NULL)
			mark_seen(s, i);
	return (values);
}

bool
key_survey_is_complete(const struct key_survey *s)
{
	return (s->missing == 0);
}

static uint64_t
bit_of(size_t key)
{
	return (UINT64_C(1) << key % 64);
}

bool
key_survey_sight(struct key_survey *s, struct bk_bytes payload,
    const struct bk_bytes *values, struct key_sighting *sighting)
{
	bool is_early = s->missing > 0 && s->nentries < EARLY_ENTRIES;

	if (is_early || (s->missing > 0 && s->names.end == 0))
		(void)key_survey_add(s, payload);
	if (is_early)
		return (false);
	sighting->may_have_names |= s->missing == 0 || s->names.end > 0;
	for (size_t i = 0; i < s->nkeys; i++)
		if (values[i].data != nullptr)
			sighting->keys |= bit_of(i);
	return (true);
}

bool
key_survey_may_learn(const struct key_survey *s,
    const struct key_sighting *sighting, size_t first)
{
	if (s == nullptr || s->missing == 0)
		return (false);
	for (size_t i = 0; i < s->nkeys; i++)
		if (!s->is_seen[i] && (sighting->keys & bit_of(first + i)) != 0)
			return (true);
	return (s->nentries < LISTED_ENTRIES ||
	    (s->names.end == 0 && sighting->may_have_names));
}

static bool
is_repeated(const struct key_survey *s, size_t key)
{
	for (size_t i = 0; i < key; i++)
		if (strcmp(s->keys[i], s->keys[key]) == 0)
			return (true);
	return (false);
}

void
key_survey_warn(const struct key_survey *s, const char *entries)
{
	bool has_names = s->names.end > 0;

	for (size_t i = 0; s->nentries > 0 && i < s->nkeys; i++)
		if (!s->is_seen[i] && !is_repeated(s, i))
			bk_log(BK_LOG_WARNING, "%s lacks the key '%s'; %s%.*s",
			    entries, s->keys[i],
			    has_names ?
				"its keys include" :
				"it has no fields, but a named group of --grep can define one",
			    (int)s->names.end - has_names,
			    has_names ? (char *)s->names.data : "");
}
