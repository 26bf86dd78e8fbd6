/* restored_log.c - finds out what has become of restored ledgers. */
#include "client/walk/restored_log.h"

#include "client/core/lost.h"

static bool
ignore_entry(void *arg, const struct bk_read_entry *e)
{
	(void)arg;
	(void)e;
	return (true);
}

static enum bk_status
probe(struct bk_reader *r, int64_t first, int64_t last)
{
	const struct bk_read_options options = {.unconfirmed = true};

	return (bk_reader_scan(r, first, last, &options, ignore_entry, NULL));
}

/* Bookies collect a ledger at different times, so try every write set of every
 * fragment. */
bool
bk_restored_is_collected(struct bk_reader *r)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; status == BK_OK && i < bk_reader_meta(r)->nfragments;
	     i++) {
		const struct bk_ledger_meta *m = bk_reader_meta(r);
		int64_t first = m->fragments[i].first_entry;
		int64_t left = bk_reader_lac(r) - first;

		if (left >= 0 && bk_ledger_meta_custom(m, BK_LOST_KEY) == NULL)
			status = probe(r, first,
			    first +
				(left < m->ensemble_size ?
					left :
					m->ensemble_size - 1));
	}
	return (status == BK_ENOENTRY);
}

/* A restore advances the id counter, so later ledgers have higher ids. */
bool
bk_restored_has_expired(struct bk_named_log_reader *log, int64_t ledger_id,
    struct bk_reader *r)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(log);
	struct bk_named_log_ledger last;
	uint64_t end = chain->restored;

	return (end > chain->first &&
	    bk_named_log_reader_at(log, end - 1, &last) == BK_OK &&
	    last.position < end && ledger_id <= last.ledger_id &&
	    bk_restored_is_collected(r));
}

static bool
note_entry(void *last, const struct bk_read_entry *e)
{
	*(int64_t *)last = e->entry_id;
	return (true);
}

/* The recovery of a restored ledger keeps every entry that one bookie has (see
 * bk_recovery_quorum()), so these entries are as good as confirmed. */
bool
bk_restored_find_end(struct bk_reader *r)
{
	const struct bk_read_options options = {.unconfirmed = true};
	int64_t last = bk_reader_lac(r);
	enum bk_status status;

	if (!bk_is_restored_open(bk_reader_meta(r)))
		return (false);
	status =
	    bk_reader_scan(r, last + 1, INT64_MAX, &options, note_entry, &last);
	bk_reader_raise_lac(r, last);
	return (status == BK_OK);
}
