/*
 * ledger_size.c - takes the size of a ledger from its metadata, or else from its last
 * entry. An entry's header holds the length of the ledger up to that entry.
 */
#include "bk-ledger/common/ledger/ledger_size.h"

#include "base/log/log.h"
#include "client/ledger/parked.h"
#include "client/ledger/possible_size.h"
#include "client/ledger/reader/reader.h"
#include "client/walk/restored_log.h"

#include <inttypes.h>

static void
set_size(struct ledger_size *size, int64_t entries, int64_t length)
{
	size->is_false = !bk_size_is_possible(entries, length);
	size->entries = entries;
	size->length = size->is_false ? 0 : length;
}

struct ledger_size
ledger_size_of(int64_t id, const struct bk_ledger_meta *m)
{
	struct ledger_size size = {id, .is_open = m->state != BK_LEDGER_CLOSED};

	if (!size.is_open)
		set_size(&size, m->last_entry + 1, m->length);
	return (size);
}

int
ledger_size_report_false(const char *name, int64_t id)
{
	bk_log(BK_LOG_ERROR,
	    "%s%sledger %" PRId64
	    " is not counted, because it states an impossible size",
	    name != NULL ? name : "", name != NULL ? ": " : "", id);
	return (bk_status_exit(BK_EBADMETA));
}

struct ledger_ending
ledger_ending_of(const struct bk_ledger_meta *m)
{
	struct bk_parked note;

	if (bk_parked_get(m, &note))
		return ((struct ledger_ending){"PARKED", true, note.last_entry,
		    note.length});
	return ((struct ledger_ending){bk_ledger_state_name(m->state),
	    m->state == BK_LEDGER_CLOSED, m->last_entry, m->length});
}

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	set_size(arg, entry->entry_id + 1, entry->header.length);
	return (true);
}

enum bk_status
ledger_size_measure(struct bk_runtime *s, struct ledger_size *size)
{
	const struct bk_read_options options = {.unconfirmed = false};
	struct bk_reader *r;
	enum bk_status status;
	int64_t last;

	if ((status = bk_reader_open(&s->client, size->id, NULL, &r)) != BK_OK)
		return (status);
	(void)bk_restored_find_end(r);
	last = bk_reader_lac(r);
	size->entries = last + 1;
	if (last >= 0)
		status =
		    bk_reader_scan(r, last, last, &options, on_entry, size);
	bk_reader_free(r);
	return (status);
}

struct tail {
	struct ledger_size *size;
	int64_t max_lac;
};

/* An entry whose header has a higher LAC than the bookies reported at first was
 * stored later. Stopping there avoids chasing a running writer. */
static bool
on_tail_entry(void *arg, const struct bk_read_entry *entry)
{
	const struct tail *tail = arg;

	return (
	    entry->header.lac <= tail->max_lac && on_entry(tail->size, entry));
}

enum bk_status
ledger_size_measure_all(struct bk_runtime *s, bool may_grow,
    struct ledger_size *size)
{
	const struct bk_read_options options = {.unconfirmed = true};
	struct bk_reader *r = NULL;
	enum bk_status status = ledger_size_measure(s, size);
	struct tail tail = {size, may_grow ? size->entries - 1 : INT64_MAX};

	if (status != BK_OK ||
	    (status = bk_reader_open(&s->client, size->id, NULL, &r)) != BK_OK)
		return (status);
	status = bk_reader_scan(r, size->entries, INT64_MAX, &options,
	    on_tail_entry, &tail);
	bk_reader_free(r);
	if (status != BK_OK && status != BK_ENOENTRY)
		bk_log(BK_LOG_WARNING,
		    "ledger %" PRId64
		    ": cannot tell whether it has more than %" PRId64
		    " entries: %s",
		    size->id, size->entries, bk_status_text(status));
	return (BK_OK);
}
