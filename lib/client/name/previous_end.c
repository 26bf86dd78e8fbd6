/* previous_end.c - writes and compares the record of a predecessor's end. */
#include "client/name/previous_end.h"

#include "client/core/lost.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT_SIZE 48

static size_t
encode(int64_t ledger_id, int64_t entries, char text[TEXT_SIZE])
{
	return ((size_t)snprintf(text, TEXT_SIZE, "%" PRId64 ":%" PRId64,
	    ledger_id, entries));
}

static int64_t
count_empty(const struct bk_ledger_meta *m)
{
	int64_t n = bk_ledger_meta_number(m, BK_EMPTY_KEY);
	bool is_valid = n > 0 && n < INT64_MAX &&
	    bk_ledger_meta_custom(m, BK_PREVIOUS_END_KEY) != NULL;

	return (is_valid ? n : 0);
}

/* Return the record of the end before the empty ledgers that precede `m`, or NULL. */
static const struct bk_custom *
end_before_empty(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_custom(m,
	    count_empty(m) > 0 ? BK_EMPTY_AFTER_KEY : BK_PREVIOUS_END_KEY));
}

void
bk_previous_end_set(struct bk_ledger_meta *next, int64_t previous_id,
    const struct bk_ledger_meta *previous)
{
	char text[TEXT_SIZE];
	size_t len = encode(previous_id, previous->last_entry + 1, text);
	const struct bk_custom *end = end_before_empty(previous);

	if (bk_ledger_meta_custom(previous, BK_LOST_END_KEY) != NULL)
		return;
	(void)bk_ledger_meta_set_custom(next, BK_PREVIOUS_END_KEY, text, len);
	if (previous->last_entry >= 0)
		return;
	(void)bk_ledger_meta_set_number(next, BK_EMPTY_KEY,
	    count_empty(previous) + 1);
	if (end != NULL)
		(void)bk_ledger_meta_set_custom(next, BK_EMPTY_AFTER_KEY,
		    end->value, end->len);
}

/* The caller releases *m, even after a failure. */
static bool
read_oldest(const struct bk_tree *tree, struct bk_named_log_reader *log,
    struct bk_named_log_ledger *oldest, struct bk_ledger_meta *m)
{
	bk_ledger_meta_init(m);
	return (bk_named_log_reader_at(log, 0, oldest) == BK_OK &&
	    bk_ledger_read(tree, oldest->ledger_id, BK_NO_WATCH, m, NULL) ==
		BK_OK);
}

static bool
has_value(const struct bk_custom *c, const char *text, size_t len)
{
	return (c != NULL && c->len == len && memcmp(c->value, text, len) == 0);
}

bool
bk_log_starts_after(const struct bk_tree *tree, struct bk_named_log_reader *log,
    int64_t ledger_id, int64_t entries)
{
	char text[TEXT_SIZE];
	size_t len = encode(ledger_id, entries, text);
	struct bk_named_log_ledger oldest;
	struct bk_ledger_meta m;
	bool follows = read_oldest(tree, log, &oldest, &m) &&
	    (has_value(bk_ledger_meta_custom(&m, BK_PREVIOUS_END_KEY), text,
		 len) ||
		has_value(end_before_empty(&m), text, len));

	bk_ledger_meta_fini(&m);
	return (follows);
}

bool
bk_log_is_whole_from(const struct bk_tree *tree,
    struct bk_named_log_reader *log, uint64_t position)
{
	struct bk_named_log_ledger oldest;
	struct bk_ledger_meta m;
	bool is_whole = read_oldest(tree, log, &oldest, &m) &&
	    oldest.position <= position + (uint64_t)count_empty(&m);

	bk_ledger_meta_fini(&m);
	return (is_whole);
}
