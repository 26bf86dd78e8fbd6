/*
 * journal.h - reads the systemd journal through journalctl, one JSON object per
 * entry, starting after the last entry that the log has.
 */
#ifndef ADD_JOURNAL_H
#define ADD_JOURNAL_H

#include "bk-add/writer/append/tracker.h"
#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

struct journal;

/* The functions of this tracker take a struct journal. */
extern const struct tracker journal_tracker;

/* The reader calls bk_ingest_resume(feed) whenever there may be more input. */
struct journal *journal_new(struct bk_runtime *s, const struct options *o,
    struct bk_ingest *feed);
void journal_free(struct journal *j);
/* Set the function that starts a new ledger, which records how far the filters have
 * searched. */
void journal_on_checkpoint(struct journal *j, void (*roll)(void *arg),
    void *arg);

/* Get the next entry, as bk_input_next() does. */
enum bk_input_result journal_next(struct journal *j,
    struct bk_input_item *item);
/* After BK_INPUT_WAIT, return whether the reader waits only for new entries. */
bool journal_is_live(struct journal *j);
/* End the input after the current journal entry. */
void journal_stop(struct journal *j);
/* Return whether the journal has been read to its end. */
bool journal_is_complete(const struct journal *j);
/* Return why the last check could not read the journal or a part of it, or NULL. */
const char *journal_input_error(const struct journal *j);
/* Return the exit status for a failure of journalctl, 1 if journal entries may
 * be missing from a run without -F, or 0. */
int journal_exit(const struct journal *j);

#endif
