/* context.h - prints the matches of a search with their neighbours (--context). */
#ifndef READ_CONTEXT_H
#define READ_CONTEXT_H

#include "client/walk/log_walk.h"

/* The most entries to search before the matches among them are printed. */
#define CONTEXT_STEP (1 << 20)

struct reading;

/* The entries from `first` up to `end`, counted from the start of the ledger with this
 * position in the log. They may reach into earlier and later ledgers. */
struct context_span {
	uint64_t position;
	int64_t first, end;
};

/* The state of one source. */
struct context {
	int64_t chain_id;
	uint64_t position; /* The ledger that is being searched. */
	/* Nothing before this entry may be printed any more. */
	uint64_t next_position;
	int64_t next_entry;
	/* If has_group is set, the entry `group_end` of the ledger at `group_position` would
	 * continue the group that was printed last. */
	bool has_group;
	uint64_t group_position;
	int64_t group_end;
	/* The entries that are still to be printed, and may not exist yet. */
	struct context_span due;
	/* An error in fetching the context, which ends the reading of the source. */
	enum bk_status failure;
};

/* Call this before the search of each ledger. */
void context_enter_ledger(struct reading *r, uint64_t position);
/* Prints the entries that the filter has noted, and those that are due from earlier
 * calls. Call this after each read of the search. */
enum bk_status context_print(struct reading *r);

#endif
