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

void
bk_previous_end_set(struct bk_ledger_meta *next, int64_t previous_id,
    const struct bk_ledger_meta *previous)
{
	char text[TEXT_SIZE];
	size_t len = encode(previous_id, previous->last_entry + 1, text);

	if (bk_ledger_meta_custom(previous, BK_LOST_END_KEY) == NULL)
		(void)bk_ledger_meta_set_custom(next, BK_PREVIOUS_END_KEY, text,
		    len);
}

bool
bk_log_starts_after(const struct bk_tree *tree, struct bk_named_log_reader *log,
    int64_t ledger_id, int64_t entries)
{
	char text[TEXT_SIZE];
	size_t len = encode(ledger_id, entries, text);
	struct bk_named_log_ledger oldest;
	const struct bk_custom *c;
	struct bk_ledger_meta m;
	bool follows;

	if (bk_named_log_reader_at(log, 0, &oldest) != BK_OK)
		return (false);
	follows = bk_ledger_read(tree, oldest.ledger_id, BK_NO_WATCH, &m,
		      NULL) == BK_OK &&
	    (c = bk_ledger_meta_custom(&m, BK_PREVIOUS_END_KEY)) != NULL &&
	    c->len == len && memcmp(c->value, text, len) == 0;
	bk_ledger_meta_fini(&m);
	return (follows);
}
