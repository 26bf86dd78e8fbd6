/* rewind.c - compares the log with the journal, newest entry first. */
#include "bk-add/bk-journal/rewind.h"

#include "bk-add/bk-journal/boots.h"
#include "bk-add/writer/append/backward.h"
#include "client/core/placement.h"
#include "crypto/encrypt.h"

#include <stdio.h>
#include <sys/param.h>

#define CHUNK 1024 /* The number of entries that are compared at a time. */

struct walk {
	struct bk_runtime *s;
	const struct options *o;
	struct outline *journal;
	/* The journal has no entry that was stored after this position. */
	struct bk_journal_position at;
	bool found; /* True if the journal has the entry of `at`. */
	bool ended;
};

/* Return whether the journal has an entry of the same boot that is not later. */
static bool
reaches_back_to(const struct outline *journal, const char *cursor)
{
	struct stamp entry;

	(void)stamp_parse(&entry, cursor);
	for (size_t i = 0; i < journal->nspans; i++)
		if (stamp_same_boot(&journal->spans[i].first, &entry) &&
		    !stamp_is_older(&entry, &journal->spans[i].first))
			return (true);
	return (false);
}

bool
rewind_is_needed(const struct outline *journal,
    const struct bk_journal_position *p)
{
	for (size_t i = 0; i < journal->nboots; i++)
		if (boots_is_finished(p, journal->boots[i].boot))
			return (true);
	return (reaches_back_to(journal, p->stored));
}

static bool
is_in_journal(struct walk *w, const char *cursor)
{
	struct stamp entry;

	return (stamp_parse(&entry, cursor) &&
	    outline_find(w->journal, &entry) != ENTRY_ABSENT);
}

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	struct walk *w = arg;
	char cursor[BK_CURSOR_SIZE];

	if (bk_journal_cursor(entry->payload, cursor) &&
	    is_in_journal(w, cursor)) {
		bk_journal_advance(&w->at, cursor);
		w->found = true;
	}
	return (true);
}

/* The only open ledger is that of this process, whose entries are all acknowledged. */
static enum bk_status
compare_entries(struct walk *w, struct bk_reader *reader)
{
	struct bk_read_options options = {
	    .unconfirmed = !bk_reader_closed(reader)};
	enum bk_status status = BK_OK;
	int64_t last = bk_reader_lac(reader);

	if (bk_ledger_meta_custom(bk_reader_meta(reader), BK_ENCRYPT_MARK) !=
	    NULL)
		options.keyring = w->o->params.keyring;
	w->at.rank = 0;
	if (options.unconfirmed)
		status = bk_reader_scan(reader, MAX(last, 0), INT64_MAX,
		    &options, on_entry, w);
	for (; last >= 0 && status == BK_OK && !w->found; last -= CHUNK)
		status = bk_reader_scan(reader, MAX(last - CHUNK + 1, 0), last,
		    &options, on_entry, w);
	return (status);
}

/* Move the position back through a ledger, whose value of BK_JOURNAL_KEY is `key`. */
static enum bk_status
walk_ledger(struct walk *w, struct bk_reader *reader,
    const struct bk_custom *key)
{
	struct bk_journal_position end = {0};
	enum bk_status status = bk_journal_read_end(reader,
	    w->o->params.keyring, w->o->feed.input.framing.max, &end);

	if (status != BK_OK)
		return (status);
	boots_validate(&end, &w->o->journal->operands);
	if (!bk_reader_closed(reader))
		memcpy(end.stored, w->at.stored, sizeof(end.stored));
	w->at = end;
	w->found = is_in_journal(w, end.stored);
	w->ended = end.has_boots && !rewind_is_needed(w->journal, &end);
	if (w->found || w->ended)
		return (BK_OK);
	/* A ledger that lists the finished boots has the entries of only one boot. */
	if (*end.split == '\0' &&
	    (!end.has_boots || reaches_back_to(w->journal, end.stored)))
		status = compare_entries(w, reader);
	if (status != BK_OK || w->found)
		return (status);
	(void)snprintf(w->at.stored, sizeof(w->at.stored), "%.*s",
	    (int)key->len, (const char *)key->value);
	w->at.stored[strcspn(w->at.stored, "\n")] = '\0';
	w->at.rank = 0;
	w->found = is_in_journal(w, w->at.stored);
	return (BK_OK);
}

/* The walk ends at a ledger that is deleted or unreadable, as at the start of the log. */
static enum bk_status
walk_log(struct walk *w)
{
	enum bk_status status;
	struct backward b;

	backward_open(&b, w->s, w->o->target, DELETED_IS_ERROR);
	if (b.status != BK_OK)
		return (backward_close(&b));
	while (!w->found && !w->ended && !w->journal->is_stale &&
	    backward_next_reader(&b, &w->o->params.password)) {
		const struct bk_custom *key =
		    bk_ledger_meta_custom(bk_reader_meta(b.reader),
			BK_JOURNAL_KEY);

		if (key != NULL && walk_ledger(w, b.reader, key) != BK_OK) {
			w->ended = true;
			b.status = bk_placement_check_writable(&w->s->client,
			    bk_reader_meta(b.reader)->ack_quorum);
		}
	}
	status = backward_close(&b);
	return (status == BK_ENOENTRY || status == BK_ENOLEDGER ||
		    status == BK_EUA || status == BK_EBADMETA ?
		BK_OK :
		status);
}

static bool
is_dated_before(const struct stamp *entry, const struct stamp *key)
{
	return (entry->realtime <= key->realtime);
}

/* If the log no longer has a common entry, only the wall clock can tell that entries
 * before the position are new. Move to the first of them. */
static void
rewind_by_clock(struct walk *w)
{
	struct stamp at, start, entry;

	if (!stamp_parse(&at, w->at.stored))
		return;
	start = at;
	if (boots_is_finished(&w->at, stamp_running_boot()) &&
	    strcmp(at.boot, stamp_running_boot()) != 0) {
		memcpy(start.boot, stamp_running_boot(), ID_SIZE);
		start.monotonic = UINT64_MAX;
	}
	for (size_t i = 0; i < w->journal->nspans; i++) {
		const struct span *s = &w->journal->spans[i];
		struct table t;
		uint64_t row;

		if (!stamp_same_boot(&s->first, &start) ||
		    is_dated_before(&s->last, &at) ||
		    !outline_open(w->journal, s, &t))
			continue;
		row = table_skip(&t, s->row, s->end, is_dated_before, &at);
		if (table_next(&t, row, s->end, &entry) < s->end &&
		    stamp_is_older(&entry, &start)) {
			start = entry;
			stamp_start_at(&start, &w->at);
		}
		table_close(&t);
	}
}

enum bk_status
rewind_position(struct bk_runtime *s, const struct options *o,
    struct outline *journal, struct bk_journal_position *p)
{
	struct walk w = {.s = s, .o = o, .journal = journal, .at = *p};
	enum bk_status status = walk_log(&w);
	struct stamp at;

	if (status == BK_OK && !w.found)
		rewind_by_clock(&w);
	if (status != BK_OK || journal->is_stale)
		return (status);
	memcpy(p->stored, w.at.stored, sizeof(p->stored));
	p->rank = w.at.rank;
	(void)stamp_parse(&at, p->stored);
	for (size_t i = 0; i < journal->nboots; i++) {
		const struct stamp *boot = &journal->boots[i];

		if (stamp_same_boot(boot, &at) ||
		    (w.at.has_boots && !boots_is_finished(&w.at, boot->boot)))
			boots_reopen(p, boot->boot);
	}
	return (BK_OK);
}
