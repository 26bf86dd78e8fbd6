/* selection.h - the state of the first stage, which chooses the entries to read. */
#ifndef READ_SELECTION_H
#define READ_SELECTION_H

#include "bk-read/read/entries.h"
#include "bk-read/select/scouts.h"
#include "client/walk/log_ranges.h"

/* The state of one source. */
struct selection {
	struct run *run;
	const struct options *o;
	struct source source;
	struct window window;
	struct bk_walk *walk; /* The walk of `reading`. */
	/* True if the source was created after bk-read started. */
	bool is_new;
	bool reported_expired; /* Expired ledgers have been reported. */
	bool deleted;          /* The matched log was deleted. */
	/* The position of --from or --before that is not in the log, or NULL. */
	const struct bk_entry_position *bad_position;
	/* The log's position of --before, or NULL. */
	const struct log_end *end;
	/* Truncation may have deleted that position, so no entry is read. */
	bool end_is_truncated;
	/* Whether the last ledger has unconfirmed entries, and whether its writer is dead. */
	enum bk_ledger_end last_end;
	/* True if reading was stopped before this log or ledger had a position
	 * to save in the cursor file. */
	bool interrupted;
	struct cursor
	    resumed_at; /* The position in the cursor file, if one applied. */
	struct index_search *index; /* See lookup.h; may be NULL. */
	struct scouts scouts;
	/* If this source is a part of a log, its ledgers; see parts.h. */
	struct bk_log_ranges part;
	/* Adds a source that reads `part`, and takes that list over. */
	void (*start_part)(void *arg, struct bk_log_ranges *part);
	void *start_part_arg;
	struct reading reading;
};

struct start {
	struct bk_range_start at;
	/* Total number of entries in the ledgers before at.ledger. */
	int64_t counted;
	int64_t from; /* Number of entries to skip at the log's start. */
	/* The start of the log, if the cursor's ledger was reported as missing. */
	struct cursor after_gap;
};

#endif
