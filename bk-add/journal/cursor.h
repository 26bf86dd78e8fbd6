/*
 * cursor.h - finds the cursor of the last journal entry in a named log.
 *
 * Each journal entry carries its cursor, but retention can delete all entries.
 * The custom metadata key "bk.journal" of each ledger therefore holds the cursor
 * of the last journal entry before that ledger, and lists the finished boots.
 *
 * An oversized journal entry is stored in parts, in ledgers that hold nothing
 * else. All parts but the last have the maximum size. In those ledgers, the key
 * also has the cursor of the oversized entry, and the number of its parts in earlier
 * ledgers.
 */
#ifndef ADD_JOURNAL_CURSOR_H
#define ADD_JOURNAL_CURSOR_H

#include "bk-add/conf/options.h"
#include "client/name/shipper_state.h"
#include "connect/runtime.h"

/* What a search saw of the log's last ledger. */
struct last_ledger {
	bool exists, was_open;
	int64_t created, last_entry;
};

/* Search the log for the position, blocking. */
enum bk_status cursor_search(struct bk_runtime *s, const struct options *o,
    struct bk_journal_position *found, struct last_ledger *seen);
/* Return whether the result of a search is valid for a log whose last ledger is
 * `last`, which may be NULL. */
bool cursor_search_is_current(const struct last_ledger *seen,
    const struct bk_ledger_meta *last);

#endif
