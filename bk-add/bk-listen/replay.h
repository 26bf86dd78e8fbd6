/*
 * replay.h - supplies the lines that earlier runs have saved, each of them once.
 *
 * The lines of a file get ledgers of their own. Each of those records the file's id and the
 * index of its first line, so a later run can tell how far the file is stored. A file never
 * changes, and is removed once all its lines are stored.
 */
#ifndef ADD_REPLAY_H
#define ADD_REPLAY_H

#include "bk-add/bk-listen/saved_file.h"
#include "connect/runtime.h"

/* Zero the struct to initialize it. */
struct replay {
	struct saved_file *files;
	size_t n, current;
	uint64_t stored; /* The stored lines of the current file. */
	int64_t last_ms; /* The time of its latest line. */
	/* True if the current ledger belongs to a finished file. */
	bool needs_ledger;
};

/* Open the owner's files, and skip the lines that the log has. This blocks, and may be
 * repeated until replay_next() is called. */
enum bk_status replay_search(struct replay *p, struct saved_owner *owner,
    struct bk_runtime *s);
void replay_fini(struct replay *p);

static inline bool
replay_is_active(const struct replay *p)
{
	return (p->current < p->n);
}

/* Get the next line. Return BK_INPUT_WAIT while the end of a file is not stored yet, and
 * BK_INPUT_END once all files are. */
enum bk_input_result replay_next(struct replay *p, struct bk_input_item *item);
/* Record in a new ledger which line comes next. */
enum bk_status replay_describe(struct replay *p, struct bk_ledger_meta *m);

#endif
