/*
 * resume.h - finds the position of the file in the named log before the log is
 * opened, and records the position in each new ledger.
 *
 * The search runs without the writer lock. Its result is checked against the
 * log's last ledger once the lock is held and that ledger is recovered.
 */
#ifndef ADD_RESUME_H
#define ADD_RESUME_H

#include "bk-add/follow.h"
#include "tool/connect/session.h"

struct resume;

/* Return NULL if out of memory. */
struct resume *resume_new(struct bk_session *s, const struct options *o,
    struct follow *follow);
void resume_free(struct resume *r);

/* Search the log for the file's position. If another process has changed it
 * since the last search, call follow_seek(). cb gets BK_ESYS if that has logged
 * an error. */
void resume_search(struct resume *r, bk_done_cb *cb, void *arg);
/* Return whether the search found the position under the file's own key in the
 * log's last ledger. Otherwise the position must be recorded again. */
bool resume_is_recorded(const struct resume *r);
/* Cancel a search. Its callback does not run. */
void resume_cancel(struct resume *r);
/* Record the position in a new ledger. Return BK_EVERSION if the last search is
 * out of date; the caller must then search and open the log again. */
enum bk_status resume_describe(struct resume *r,
    const struct bk_ledger_meta *previous, struct bk_ledger_meta *next);

#endif
