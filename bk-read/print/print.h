/* print.h - the last stage, which prints and counts entries and records their positions. */
#ifndef READ_PRINT_H
#define READ_PRINT_H

#include "bk-read/print/checkpoint.h"
#include "bk-read/print/subtotal.h"

struct printer {
	struct run *run;
	struct output *out;
	/* Updates the cursor file; NULL if none is being updated. */
	struct checkpoint *checkpoint;
	struct tally *tally; /* Counts the entries instead, unless NULL. */
	/* The state of a sieve that counts, or NULL. */
	struct subtotals *counter;
	/* Fires when a log has used up its turn; see print_next_round(). */
	struct bk_timer *round;
	/* Entries and the progress line appear together. */
	bool shares_terminal;
	/* The tally has reached --count, and a further entry would show that it is cut off. */
	bool awaits_surplus;
	const struct print_log *last; /* The log that printed last, or NULL. */
	STAILQ_HEAD(, print_log) logs;
};

/* The state of one source. */
struct print_log {
	struct printer *printer;
	struct source *source;
	int64_t turn_bytes; /* Bytes printed in the current turn. */
	bool begins_group;  /* The next entry begins a group of --context. */
	struct checkpoint_log position;
	STAILQ_ENTRY(print_log) link;
};

void print_init(struct print_log *l, struct source *source, struct printer *p);
/* Prints an entry, and records its position. Returns false if reading must pause
 * or stop. */
bool print_entry(struct print_log *l, const struct bk_read_entry *e,
    int64_t ledger_id, int64_t lac);
/* Like print_entry(), for an entry of the current read. It also pauses a log whose
 * turn is over. */
bool print_in_turn(struct print_log *l, const struct bk_read_entry *e);
/* Like print_entry() for all entries of a subtotal, but without recording a position. Returns
 * false if they must be passed singly instead. */
bool print_subtotal(struct print_log *l, const struct subtotal *sub);
/* Prints the result of --tally or --stats, and lets the cursor move once it has been read. */
void print_tally(struct printer *p);
/* Resumes the logs that print_in_turn() has paused. */
void print_next_round(struct printer *p);
bool print_is_full(const struct printer *p);
/* Records a position up to which all entries have been printed. If `save` is true,
 * the cursor file is updated at once. */
void print_advance(struct print_log *l, struct cursor cursor, bool save);
/* Waits until the output so far is written, so that an error message follows it.
 * Logs that are read at once have no such order. */
void print_drain(struct print_log *l);

#endif
