/*
 * stamp.h - the fields of a journal cursor, and the search for the stored entry.
 *
 * A sequence number changes when journald flushes an entry to disk, and the wall clock
 * can be wrong. Only the boot id and the monotonic time are reliable, but journald gives
 * the same time to all entries that it receives at once.
 *
 * The hash covers the fields of an entry, so it would confirm a guess of a masked secret. Such
 * an entry is stored with HIDDEN_HASH, which matches any hash.
 */
#ifndef ADD_JOURNAL_STAMP_H
#define ADD_JOURNAL_STAMP_H

#include "client/name/shipper_state.h"

#define ID_SIZE 33 /* The size of a 128-bit id in hexadecimal. */

/* bk-journal appends one of these to the cursor of a position whose entry it has not
 * stored. journalctl ignores them. */
#define START_AT ";a=1"
#define START_AFTER ";a=2"

#define HIDDEN_HASH 0

struct stamp {
	char boot[ID_SIZE], sequence[ID_SIZE];
	uint64_t number, monotonic, realtime, hash;
	enum { STAMP_STORED, STAMP_START_AT, STAMP_START_AFTER } kind;
};

/* Return false if the cursor has no boot id, or the entry has no such cursor. */
bool stamp_parse(struct stamp *stamp, const char *cursor);
bool stamp_of_entry(struct stamp *stamp, struct bk_bytes entry);
/* Return whether `a` was written before `b`, in the same boot. */
bool stamp_precedes(const struct stamp *a, const struct stamp *b);
/* Return whether `a` has a lower monotonic time than `b`. */
bool stamp_is_older(const struct stamp *a, const struct stamp *b);
bool stamp_same_boot(const struct stamp *a, const struct stamp *b);
bool stamp_same_sequence(const struct stamp *a, const struct stamp *b);
/* Return whether two entries differ at most in their sequence and number. */
bool stamp_same_content(const struct stamp *a, const struct stamp *b);
/* Return whether two stamps are of one entry, which has not been renumbered. */
bool stamp_same_entry(const struct stamp *a, const struct stamp *b);
/* Write the cursor of an entry that is not stored. It may have a secret, so --mask hides
 * its hash. */
void stamp_format(const struct stamp *entry, char cursor[BK_CURSOR_SIZE]);
/* Write the option of journalctl that seeks the time of `entry`, whatever its number. */
void stamp_format_seek(const struct stamp *entry, char *option, size_t size);
/* Make reading start at `entry`. No stored entry may have the same time. */
void stamp_start_at(const struct stamp *entry, struct bk_journal_position *p);

/* Return the id of the boot that this machine is running, or "". */
const char *stamp_running_boot(void);
/* Return the hash by which positions record a boot id or an operand. */
uint64_t text_hash(const char *text);

/* Passes over the entries up to a position, which journalctl may print again. */
struct skipper {
	struct stamp position;
	/* The number of stored entries with the same time that have yet to come. */
	uint64_t left;
	bool active; /* False once the position has been passed. */
	/* True if the position needs no entry, or its entry was seen. */
	bool found;
};

void skipper_init(struct skipper *k, const struct bk_journal_position *p);
/* Return whether the next entry of journalctl is at or before the position. */
bool skipper_skips(struct skipper *k, const struct stamp *entry);
/* Return whether only the rank can tell if this entry is at or before the position. */
bool skipper_needs_rank(const struct skipper *k, const struct stamp *entry);

#endif
