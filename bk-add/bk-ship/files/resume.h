/*
 * resume.h - finds out how much of the file the named log already has, and
 * records that position in each new ledger.
 *
 * The search runs before the log is opened, without the writer lock, so another
 * writer can make its result stale. The result is therefore checked against the
 * log's last ledger once the lock is held and that ledger is recovered.
 */
#ifndef ADD_RESUME_H
#define ADD_RESUME_H

#include "bk-add/bk-ship/content/origin.h"
#include "bk-add/bk-ship/files/other_hosts.h"
#include "bk-add/bk-ship/follow/follow.h"
#include "connect/runtime.h"

struct resume;

/* Create the state for resuming the file o->source. */
struct resume *resume_new(struct bk_runtime *s, const struct options *o,
    struct follow *follow);
void resume_free(struct resume *r);
/* Make the first search look in this log too, or else in those of other hosts. Both
 * arguments must outlive `r`. */
void resume_inherit(struct resume *r, const struct predecessor *from,
    struct other_hosts *hosts);

/* Search the log for the position up to which the file is stored. Move the
 * reader there with follow_seek() on the first search, or if another process
 * has changed the position. This blocks. If follow_seek() fails, it logs the error, and the
 * result is BK_ESYS.
 * Unless `newest` is NULL, it must be empty, and gets a copy of the metadata of the log's last
 * ledger, as backward_next() shows it. */
enum bk_status resume_search(struct resume *r, struct bk_ledger_meta *newest);
/* Return whether the search found that no writer has ended the log. */
bool resume_is_unfinished(const struct resume *r);
/* Return whether the log's last ledger already records the file's position
 * under the file's current path and host name. If it does not, the caller must
 * open the log, so that a new ledger records the position. */
bool resume_is_recorded(const struct resume *r);
/* Record in `next`, the metadata of a new ledger, how much of the file is
 * stored. Return BK_EVERSION if the result of resume_search() is out of date;
 * the caller must then search and open the log again. */
enum bk_status resume_describe(struct resume *r,
    const struct bk_ledger_meta *previous, struct bk_ledger_meta *next);

#endif
