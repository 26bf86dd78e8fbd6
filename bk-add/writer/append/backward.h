/*
 * backward.h - visits the ledgers of a named log, from the newest to the oldest.
 * The functions block.
 */
#ifndef ADD_BACKWARD_H
#define ADD_BACKWARD_H

#include "client/name/named_log.h"
#include "connect/runtime.h"

/* What happens at a ledger that the log lists, but that has been deleted. */
enum deleted_ledger { DELETED_IS_SKIPPED, DELETED_IS_ERROR };

struct backward {
	struct bk_runtime *s;
	enum deleted_ledger deleted;
	/* NULL if the log could not be opened. */
	struct bk_named_log_reader *log;
	/* The first error, which ends the walk. The caller may set it too. The start of
	 * the log is no error, and a missing log is BK_ENONAME. */
	enum bk_status status;
	/* The following describe the current ledger, until the next call. */
	struct bk_named_log_ledger at;
	/* True if the ledger is parked. `meta` then shows it as closed at its note. */
	bool is_parked;
	bool is_last;               /* True if it is the log's newest ledger. */
	struct bk_ledger_meta meta; /* Set by backward_next(). */
	struct bk_reader *reader;   /* Set by backward_next_reader(). */
};

void backward_open(struct backward *b, struct bk_runtime *s, const char *name,
    enum deleted_ledger deleted);
/* Move to the next older ledger and read its metadata. Return false at the start of
 * the log, or after an error. */
bool backward_next(struct backward *b);
/* Like backward_next(), but open the ledger for reading. */
bool backward_next_reader(struct backward *b,
    const struct bk_password *password);
/* Free what the walk holds, and return its status. */
enum bk_status backward_close(struct backward *b);

#endif
