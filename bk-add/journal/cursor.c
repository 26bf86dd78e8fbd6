/*
 * cursor.c - searches a named log, newest ledger first, for the last one
 * that holds the journal, and reads that ledger's last entry.
 */
#include "bk-add/journal/cursor.h"

#include "client/name/named_log.h"

/* Open the newest ledger that has the key. Leave *reader NULL if there is none,
 * or if the last ledger is open. Opening the log recovers that ledger, and the
 * search is then repeated. */
static enum bk_status
find_ledger(struct bk_runtime *s, const struct options *o,
    struct bk_named_log_reader *log, struct last_ledger *seen,
    struct bk_reader **reader)
{
	struct bk_named_log_ledger at = {.position = UINT64_MAX};
	const struct bk_ledger_meta *m;
	enum bk_status status;

	while (!seen->was_open &&
	    (status = bk_named_log_reader_previous(log, &at)) != BK_ENOENTRY) {
		if (status == BK_OK)
			status = bk_reader_open(&s->client, at.ledger_id,
			    &o->params.password, reader);
		if (status == BK_ENOLEDGER)
			continue;
		if (status != BK_OK)
			return (status);
		m = bk_reader_meta(*reader);
		if (at.position + 1 == bk_named_log_reader_chain(log)->count)
			*seen = (struct last_ledger){true,
			    !bk_reader_closed(*reader), m->ctime_ms,
			    m->last_entry};
		if (!seen->was_open &&
		    bk_ledger_meta_custom(m, BK_JOURNAL_KEY) != NULL)
			break;
		bk_reader_free(*reader);
		*reader = NULL;
	}
	return (BK_OK);
}

enum bk_status
cursor_search(struct bk_runtime *s, const struct options *o,
    struct bk_journal_position *found, struct last_ledger *seen)
{
	struct bk_named_log_reader *log;
	struct bk_reader *reader = NULL;
	enum bk_status status =
	    bk_named_log_reader_open(&s->client, o->target, &log);

	*found = (struct bk_journal_position){0};
	*seen = (struct last_ledger){0};
	if (status == BK_OK)
		status = find_ledger(s, o, log, seen, &reader);
	if (reader != NULL)
		status = bk_journal_read_end(reader, o->params.keyring,
		    o->feed.input.framing.max, found);
	bk_reader_free(reader);
	bk_named_log_reader_free(log);
	return (status == BK_ENONAME ? BK_OK : status);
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
