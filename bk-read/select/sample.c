/* sample.c - reads both ends of a few ledgers, and collects the keys of their entries. */
#include "bk-read/select/sample.h"

#include "base/log/log.h"
#include "format/format.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define LEDGERS 4   /* The most ledgers of one log. */
#define ENTRIES 100 /* The most entries at each end of a ledger. */
#define WINDOW_BYTES ((size_t)64 * 1024)
#define NAMES_BYTES 400 /* The list of keys ends at about this length. */
#define NAME_BYTES 64   /* A longer key is not listed. */

struct sample {
	const struct options *o;
	const char *const *keys;
	size_t nkeys, missing;
	struct fields *fields;
	int64_t since, nentries;
	/* The keys that were seen, each as " KEY,". */
	struct bk_buf names;
	bool is_seen[];
};

static void
note_name(void *arg, struct bk_bytes key)
{
	struct bk_buf *names = &((struct sample *)arg)->names;
	size_t before = names->end;

	if (before > NAMES_BYTES || key.len > NAME_BYTES)
		return;
	if (bk_buf_put_u8(names, ' ') == -1 ||
	    bk_put_escaped(names, key) == -1 ||
	    bk_buf_put_u8(names, ',') == -1 ||
	    memmem(names->data, before, names->data + before,
		names->end - before) != NULL)
		names->end = before;
}

static void
mark_seen(struct sample *s, size_t key)
{
	if (!s->is_seen[key])
		s->missing--;
	s->is_seen[key] = true;
}

struct sample *
sample_new(const struct options *o)
{
	size_t n;
	const char *const *keys = where_keys(o->where, &n);
	struct sample *s = calloc(1, sizeof(*s) + n * sizeof(bool));

	if (s == NULL)
		return (NULL);
	*s = (struct sample){o, keys, n, n,
	    .fields = fields_new(&o->field_options, keys, n)};
	if (s->fields == NULL) {
		free(s);
		return (NULL);
	}
	fields_watch(s->fields, note_name, s);
	/* A group is missing only because its expression did not match. */
	for (size_t i = 0; i < n; i++)
		if (fields_is_group(s->fields, i))
			mark_seen(s, i);
	return (s);
}

static bool
note_entry(void *arg, const struct bk_read_entry *e)
{
	struct sample *s = arg;
	const struct bk_bytes *values;
	const char *failure;

	if (!bk_period_admits(s->since, s->o->until, e->time_ms) ||
	    (values = fields_read(s->fields, e->payload, &failure)) == NULL)
		return (true);
	s->nentries++;
	for (size_t i = 0; i < s->nkeys; i++)
		if (values[i].data != NULL)
			mark_seen(s, i);
	return (s->missing > 0);
}

static void
read_entries(struct sample *s, struct bk_walk *w, int64_t first, int64_t end)
{
	const struct bk_read_options options = {.bookie = w->bookie,
	    .keyring = w->keyring,
	    .window_bytes = WINDOW_BYTES};

	if (s->missing > 0 && first < end)
		(void)bk_reader_scan(w->reader, first, end - 1, &options,
		    note_entry, s);
}

static void
read_ends(struct sample *s, const struct bk_log_ranges *p, size_t i)
{
	struct bk_entry_span span;

	if (bk_walk_open_ledger(p->walk, p->items[i].ledger_id) == BK_OK &&
	    bk_ranges_search(p, i, 0, &span) == BK_OK) {
		int64_t middle = MIN(span.first + ENTRIES, span.end);

		read_entries(s, p->walk, MAX(middle, span.end - ENTRIES),
		    span.end);
		read_entries(s, p->walk, span.first, middle);
	}
	bk_walk_close_ledger(p->walk);
}

static bool
never_retry(void *arg, enum bk_status status)
{
	(void)arg, (void)status;
	return (false);
}

/* Returns whether the source has continued from a cursor, and passed no further entry. */
static bool
has_nothing_new(const struct selection *source)
{
	struct cursor from = source->resumed_at, to = source->reading.filter.at;
	bool has_moved = to.kind == CURSOR_AFTER &&
	    (from.kind != CURSOR_AFTER || to.id != from.id ||
		to.index != from.index);

	return (from.kind != CURSOR_NONE && !has_moved);
}

void
sample_add(struct sample *s, const struct selection *source)
{
	static const struct bk_walk_ops ops = {.retry = never_retry};
	const struct options *o = s->o;
	/* The source's own walk would wait through outages, and report to the later stages. */
	struct bk_walk w = {.client = &source->run->s->client,
	    .ops = &ops,
	    .password = o->has_password ? &o->password : NULL,
	    .keyring = o->keyring,
	    .bookie = o->bookie,
	    .reads_tail = true};
	struct bk_log_ranges p = {.walk = &w,
	    .since = source->window.since,
	    .until = o->until,
	    .width = LEDGERS,
	    .last_size = -1};

	if (has_nothing_new(source))
		return;
	s->since = source->window.since;
	if (!options_parse_source(source->source.name, &w.ledger_id))
		w.name = source->source.name;
	if (s->missing > 0 && bk_walk_open(&w) == BK_OK &&
	    bk_ranges_list(&p) == BK_OK && bk_ranges_narrow(&p, false) == BK_OK)
		for (size_t n = p.end - p.first, taken = MIN(n, LEDGERS), i = 0;
		     i < taken && s->missing > 0; i++)
			read_ends(s, &p,
			    p.end - 1 - i * (n - 1) / MAX(taken - 1, 1));
	bk_ranges_fini(&p);
	bk_walk_close(&w);
}

void
sample_finish(struct sample *s)
{
	bool has_names = s->names.end > 0;

	for (size_t i = 0; s->nentries > 0 && i < s->nkeys; i++)
		if (!s->is_seen[i])
			bk_log(BK_LOG_WARNING,
			    "no entries match, and a sample of %" PRId64
			    " of the period's entries lacks the key '%s'; %s%.*s",
			    s->nentries, s->keys[i],
			    has_names ?
				"its keys include" :
				"it has no fields, but a named group of --grep can define one",
			    (int)s->names.end - has_names,
			    has_names ? (char *)s->names.data : "");
	fields_free(s->fields);
	bk_buf_fini(&s->names);
	free(s);
}
