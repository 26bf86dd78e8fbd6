/*
 * shipper_state.h - the custom metadata in which a shipper records how far it has
 * stored a file or the systemd journal; see bk-wire(7).
 *
 * A ledger records the position at its first entry. Retention must therefore
 * work out the position at the end of a log's last ledger before it deletes it.
 */
#ifndef BK_SHIPPER_STATE_H
#define BK_SHIPPER_STATE_H

#include "client/ledger/reader/reader.h"

/* The prefix of the keys that hold the position of one file each. */
#define BK_FILE_KEY_PREFIX "bk.file."
/* The key that holds further positions, compressed. */
#define BK_POSITIONS_KEY "bk.positions"
/* The key that names the position of the file that the entries come from. */
#define BK_SOURCE_KEY "bk.source"
/* The key of a ledger whose length may include lines that were omitted. Like the origin, it
 * has the prefix of a position, which the gate allows, and a value that starts with 0. */
#define BK_GAPS_KEY BK_FILE_KEY_PREFIX "gaps"
/* A shipper starts a new ledger after it has omitted about this many bytes in a row. */
#define BK_GAP_MAX (64 << 20)
/* The newest version of a position. Only one with a masked generation needs it. */
#define BK_POSITION_VERSION 3

/* The indexes of the numbers with which every version of a position starts. */
enum {
	BK_POSITION_FORMAT,
	BK_POSITION_ID,
	BK_POSITION_INODE,
	BK_POSITION_MTIME,
	BK_POSITION_OFFSET,
	BK_POSITION_BEFORE_DELIM,
	BK_POSITION_DELIM,
	BK_POSITION_COMMON
};

static inline bool
bk_ledger_has_gaps(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_custom(m, BK_GAPS_KEY) != NULL);
}

/* Move the position of the source file from the start to the end of `m`, a
 * closed ledger with entries and a known length. Return false if a number is out
 * of range. */
bool bk_position_advance(const struct bk_ledger_meta *m,
    int64_t numbers[BK_POSITION_COMMON]);
/* If the ledger `id` was closed inside an encrypted batch, decrypt the batch and
 * put the true length into `m`, and with `store` also into the metadata store.
 * An unreadable batch leaves the length unknown, and is an error only during an
 * outage. This blocks. */
enum bk_status bk_position_measure(struct bk_client *c, int64_t id,
    struct bk_keyring *keyring, bool store, struct bk_ledger_meta *m);

#define BK_JOURNAL_KEY "bk.journal"
/* The position, in a ledger that has the entries of another program. */
#define BK_JOURNAL_CARRIED_KEY "bk.journal.carried"
/* The key of a ledger that holds the saved lines of bk-listen, from its first entry on. */
#define BK_SAVED_LINES_KEY "bk.saved"
#define BK_CURSOR_SIZE 256
#define BK_JOURNAL_BOOTS 1024

/* How far the journal is stored. */
struct bk_journal_position {
	char stored[BK_CURSOR_SIZE]; /* The cursor of the last entry, or "". */
	/* The cursor of the oversized entry that is being stored, or "", and the
	 * number of its parts that are stored. */
	char split[BK_CURSOR_SIZE];
	size_t parts;
	/* At least this many stored entries have the boot and time of the last one. */
	uint64_t rank;
	/* Hashes of the ids of the boots that are stored or were left out. They are
	 * unknown unless `has_boots` is true. */
	bool has_boots;
	uint64_t boots[BK_JOURNAL_BOOTS];
	size_t nboots;
};

/* Move the position to the next entry, which has this cursor. */
void bk_journal_advance(struct bk_journal_position *p, const char *cursor);

/* Copy the cursor of a journal entry in JSON. Return false if it has none. */
bool bk_journal_cursor(struct bk_bytes entry, char cursor[BK_CURSOR_SIZE]);
/* Set BK_JOURNAL_KEY in the metadata of a new ledger. */
enum bk_status bk_journal_record(struct bk_ledger_meta *m,
    const struct bk_journal_position *p);
/* Like bk_journal_record(), but write version 2, which releases without masks refuse. */
enum bk_status bk_journal_record_masked(struct bk_ledger_meta *m,
    const struct bk_journal_position *p);
/* Find the position at the end of a closed ledger that has BK_JOURNAL_KEY. This
 * blocks. `part_size` is the size of all but the last part of an oversized
 * entry. If it is 0, such an entry counts as unfinished. */
enum bk_status bk_journal_read_end(struct bk_reader *reader,
    struct bk_keyring *keyring, size_t part_size,
    struct bk_journal_position *p);

/* Read BK_JOURNAL_CARRIED_KEY. Return false if it is missing or corrupt. */
bool bk_journal_read_carried(const struct bk_ledger_meta *m,
    struct bk_journal_position *p);
/* Unless the new ledger `next` has BK_JOURNAL_KEY, let it carry the journal's position at
 * the end of its closed predecessor `id`, whose metadata is `m`. This blocks. */
enum bk_status bk_journal_carry(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct bk_keyring *keyring,
    struct bk_ledger_meta *next);

/* Record in `next` the positions at the end of the closed ledger `id`, whose
 * metadata is `m`. This blocks. Return BK_ESEALED if a position is known only to
 * an encrypted entry. */
enum bk_status bk_shipper_state_carry(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct bk_ledger_meta *next);

#endif
