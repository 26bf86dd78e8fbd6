/*
 * cursor.c - searches a named log, newest ledger first, for the last one
 * that holds the journal, and reads that ledger's last entry.
 */
#include "bk-add/bk-journal/cursor.h"

#include "base/xalloc.h"
#include "bk-add/bk-journal/stamp.h"
#include "bk-add/writer/append/backward.h"
#include "bk-add/writer/rules/line_rules.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define SEARCHED_KEY "bk.journal.searched"
#define OMITTED_KEY "bk.journal.omitted"

static uint64_t
hash_operands(const struct journal_operands *j)
{
	const struct words *lists[] = {&j->source, &j->matches, &j->filter};
	uint64_t hash = 0;

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		for (size_t k = 0; k < lists[i]->n; k++)
			hash = 31 * hash + text_hash(lists[i]->all[k]);
	return (hash);
}

static bool
has_hidden_hash(const char *cursor)
{
	struct stamp entry;

	return (stamp_parse(&entry, cursor) && entry.hash == HIDDEN_HASH);
}

static enum bk_status
record_start(struct bk_ledger_meta *m, const struct bk_journal_position *p)
{
	bool is_masked = rules_have_mask() || has_hidden_hash(p->stored) ||
	    has_hidden_hash(p->split);

	return (is_masked ? bk_journal_record_masked(m, p) :
			    bk_journal_record(m, p));
}

enum bk_status
cursor_record(struct bk_ledger_meta *m, const struct options *o,
    const struct journal_progress *p)
{
	struct bk_buf value = {0};
	int failed = 0;

	if (p->has_moved && p->at.has_boots) {
		xbuf_printf(&value, "%s\n%" PRIx64 " %" PRIx64, p->at.stored,
		    hash_operands(&o->journal->operands), p->at.rank);
		for (size_t i = 0; i < p->at.nboots; i++)
			xbuf_printf(&value, " %" PRIx64, p->at.boots[i]);
		failed |= bk_ledger_meta_set_custom(m, SEARCHED_KEY,
		    bk_buf_head(&value), bk_buf_len(&value));
	}
	bk_buf_fini(&value);
	return (failed != 0 ?
		BK_ENOMEM :
		record_start(m, p->has_moved ? &p->shipped : &p->at));
}

static void
read_searched(const struct bk_ledger_meta *m, const struct options *o,
    struct journal_progress *p)
{
	const struct bk_custom *key = bk_ledger_meta_custom(m, SEARCHED_KEY);
	struct bk_journal_position *at = &p->at;
	char *text, *rest;

	if (key == NULL || key->len == 0 || m->last_entry >= 0)
		return;
	rest = text = xstrndup((const char *)key->value, key->len);
	(void)strsep(&rest, "\n");
	if (rest != NULL &&
	    strtoull(rest, &rest, 16) == hash_operands(&o->journal->operands)) {
		p->shipped = *at;
		p->has_moved = at->has_boots = true;
		(void)strlcpy(at->stored, text, sizeof(at->stored));
		at->rank = strtoull(rest, &rest, 16);
		for (at->nboots = 0;
		     *rest == ' ' && at->nboots < BK_JOURNAL_BOOTS;)
			at->boots[at->nboots++] = strtoull(rest + 1, &rest, 16);
	}
	free(text);
}

enum bk_status
cursor_record_omitted(struct bk_ledger_meta *m,
    const struct journal_progress *p)
{
	return (p->omitted == 0 ||
		    bk_ledger_meta_set_number(m, OMITTED_KEY, p->omitted) == 0 ?
		BK_OK :
		BK_ENOMEM);
}

static void
read_omitted(const struct bk_ledger_meta *m, struct journal_progress *p)
{
	int64_t bytes = bk_ledger_meta_number(m, OMITTED_KEY);
	bool repeats_search =
	    !p->has_moved && bk_ledger_meta_custom(m, SEARCHED_KEY) != nullptr;

	if (m->last_entry < 0 && !repeats_search && bytes > 0)
		p->omitted = MIN(bytes, INT64_MAX / 2);
}

/* Open the newest ledger that has the key. Return false if there is none,
 * or if the last ledger is open. Opening the log recovers that ledger, and the
 * search is then repeated. Meanwhile, note the newest position that another
 * program has carried. */
static bool
find_ledger(struct backward *b, const struct options *o,
    struct last_ledger *seen, struct journal_progress *found)
{
	while (backward_next_reader(b, &o->params.password)) {
		const struct bk_ledger_meta *m = bk_reader_meta(b->reader);

		if (b->is_last)
			*seen = (struct last_ledger){true,
			    !bk_reader_closed(b->reader), m->ctime_ms,
			    m->last_entry};
		if (seen->was_open)
			break;
		if (bk_ledger_meta_custom(m, BK_JOURNAL_KEY) != NULL)
			return (true);
		if (!found->was_found)
			found->was_found =
			    bk_journal_read_carried(m, &found->at);
	}
	return (false);
}

enum bk_status
cursor_search(struct bk_runtime *s, const struct options *o,
    struct journal_progress *found, struct last_ledger *seen)
{
	struct backward b;

	backward_open(&b, s, o->target, DELETED_IS_SKIPPED);
	memset(found, 0, sizeof(*found));
	*seen = (struct last_ledger){0};
	if (find_ledger(&b, o, seen, found)) {
		found->was_found = true;
		b.status = bk_journal_read_end(b.reader, o->params.keyring,
		    o->feed.input.framing.max, &found->at);
		if (b.status == BK_OK)
			read_searched(bk_reader_meta(b.reader), o, found);
		read_omitted(bk_reader_meta(b.reader), found);
	}
	return (backward_close(&b) == BK_ENONAME ? BK_OK : b.status);
}

bool
cursor_search_is_current(const struct last_ledger *seen,
    const struct bk_ledger_meta *last)
{
	if (last == NULL)
		return (!seen->exists);
	return (seen->exists && !seen->was_open &&
	    last->ctime_ms == seen->created &&
	    last->last_entry == seen->last_entry);
}
