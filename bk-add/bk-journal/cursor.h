/*
 * cursor.h - finds the cursor of the last journal entry in a named log.
 *
 * Each journal entry carries its cursor, but retention can delete all entries.
 * The custom metadata key "bk.journal" of each ledger therefore holds the cursor
 * of the last journal entry before that ledger, and lists the finished boots.
 *
 * Other writers copy the position to their own ledgers, under another key. It
 * applies once all ledgers of the journal have been deleted.
 *
 * An oversized journal entry is stored in parts, in ledgers that hold nothing
 * else. All parts but the last have the maximum size. In those ledgers, the key
 * also has the cursor of the oversized entry, and the number of its parts in earlier
 * ledgers.
 *
 * The key "bk.journal.searched" holds the position up to which the filters have found
 * nothing more to store. It applies only to the same filters, and only while its ledger
 * is empty.
 *
 * The key "bk.journal.omitted" holds the bytes that --omit has dropped between the last stored
 * entry and the position. It also applies only while its ledger is empty.
 */
#ifndef ADD_JOURNAL_CURSOR_H
#define ADD_JOURNAL_CURSOR_H

#include "bk-add/bk-journal/journal_operands.h"
#include "bk-add/writer/conf/options.h"
#include "client/name/shipper_state.h"
#include "connect/runtime.h"

/* What a search saw of the log's last ledger. */
struct last_ledger {
	bool exists, was_open;
	int64_t created, last_entry;
};

struct journal_progress {
	struct bk_journal_position at; /* Where reading continues. */
	/* True if `at` has moved since the last stored entry. `shipped` is then the
	 * position at that entry. */
	bool has_moved;
	struct bk_journal_position shipped;
	/* The bytes of the omitted entries that no ledger's length includes yet. */
	int64_t omitted;
	bool was_found; /* True if the search found a position in the log. */
};

/* Search the log for the position, blocking. */
enum bk_status cursor_search(struct bk_runtime *s, const struct options *o,
    struct journal_progress *found, struct last_ledger *seen);
/* Record the position in the metadata of a new ledger. */
enum bk_status cursor_record(struct bk_ledger_meta *m, const struct options *o,
    const struct journal_progress *p);
/* Record p->omitted too. The position must have passed the omitted entries. */
enum bk_status cursor_record_omitted(struct bk_ledger_meta *m,
    const struct journal_progress *p);
/* Return whether the result of a search is valid for a log whose last ledger is
 * `last`, which may be NULL. */
bool cursor_search_is_current(const struct last_ledger *seen,
    const struct bk_ledger_meta *last);

#endif
