/*
 * follow.h - reads the complete lines of a log file across its rotations, and
 * tracks the position up to which they are stored.
 */
#ifndef ADD_FOLLOW_H
#define ADD_FOLLOW_H

#include "bk-add/options.h"
#include "bk-add/position.h"

struct follow;

/* Create a reader for the file whose path is o->resume. The reader calls
 * bk_ingest_resume(feed) whenever there may be more input. Return NULL if out
 * of memory. */
struct follow *follow_new(struct bk_loop *loop, const struct options *o,
    struct bk_ingest *feed);
void follow_free(struct follow *f);

/* Drop all input that is not stored, and continue reading at the file position
 * `p`. If `p` is NULL, start at the beginning of the file. Return false after
 * logging an error. */
bool follow_seek(struct follow *f, const struct position *p);
/* If --resume has no new lines to store, end the input and return true. Always
 * return false with -F. Call follow_seek() first. */
bool follow_end_if_idle(struct follow *f);
/* Get the next line, as bk_input_next() does. */
enum bk_input_result follow_next(struct follow *f, struct bk_input_item *item);
/* Ask the reader to end the input without waiting for the end of the file. */
void follow_stop(struct follow *f);
/* Record that the `n` oldest pending entries are now stored, by advancing the
 * stored file offset past their lines. */
void follow_stored(struct follow *f, size_t n);

/* Return whether the next entry must start a new ledger. Each ledger holds one
 * contiguous range of one file. A new ledger is therefore needed after a switch
 * to another file, after a seek, and after a line without a delimiter. */
bool follow_needs_ledger(const struct follow *f);
/* Get the position up to which the file is stored, for the metadata of a new
 * ledger. The caller sets p->id. */
void follow_position(struct follow *f, struct position *p);

/* Return the exit status for an input error, or 0. */
int follow_exit(const struct follow *f);
/* Return whether a warning has said that some lines of the file may not be
 * stored, for example because of a rotation. */
bool follow_lost_lines(const struct follow *f);
/* Return whether --resume has stored the file up to its end. */
bool follow_is_complete(const struct follow *f);

#endif
