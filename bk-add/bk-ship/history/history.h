/*
 * history.h - imports the rotated files that precede the first run of a source.
 *
 * Each such file becomes a generation outside the source's list, which the source's reader
 * stores before all others. Its progress is kept in ordinary positions under further keys,
 * so retention carries it along. At the end, one time in the source's
 * own position says which files are stored; see struct past.
 *
 * Each of these files calls only those below it:
 *
 * - search.c reads the positions in the log, and starts the import.
 * - history.c hands out the files in turn, and completes the import.
 * - copies.c recognizes the files that are compressed after the import.
 * - files.c opens and orders the files, from the names that versions.c finds.
 * - match.c finds out how much of each file the log has.
 * - prune.c removes the progress from older ledgers.
 * - record.c writes the progress into the metadata of new ledgers.
 * - omissions.c reports the files that cannot be stored, and schedules their retry.
 */
#ifndef ADD_HISTORY_H
#define ADD_HISTORY_H

#include "bk-add/bk-ship/source/source.h"
#include "connect/runtime.h"

/* The pause before a directory that is changing is listed again. */
#define HISTORY_PAUSE (25 * BK_MS)

struct history;

/* excludes(arg, path) returns whether --exclude names a file. */
struct history *history_new(struct source *s,
    bool (*excludes)(void *arg, const char *path), void *arg);
void history_free(struct history *h);
/* Start over, after source_seek(). No file may be busy. */
void history_reset(struct history *h);
/* After a reset, find the files that the log lacks. This blocks. `runtime` is NULL if there
 * is no metadata store. `former` is the log of the file's previous path, or NULL. Find
 * none unless the log has never had an entry or has an unfinished import. `newest` is
 * NULL, or the log's last ledger from resume_search(), which may save reading it again. */
enum bk_status history_search(struct history *h, struct bk_runtime *runtime,
    const char *log, const char *former, const struct bk_ledger_meta *newest);
/* Read the records of an earlier import if history_skip_copy() may need them. This blocks. */
enum bk_status history_recall(struct history *h, struct bk_runtime *runtime,
    const char *log, bool follows);
/* Mark the source's generation `g` as stored if it is a compressed copy of an imported file. */
void history_skip_copy(struct history *h, struct generation *g);

/* Set *g to the file to read, or to NULL if none is left. Return false if that is not known
 * yet; the caller then tries again after HISTORY_PAUSE. */
bool history_current(struct history *h, struct generation **g);
/* Leave the current file, of which no more can be read. It must not be busy. */
void history_advance(struct history *h);
bool history_is_finished(const struct history *h);
/* Return why an older file could not be stored, or NULL once all are stored or gone. */
const char *history_error(const struct history *h);
/* Return whether a follower must call history_retry(). If not, schedule the source's watcher
 * for the next check. */
bool history_is_retry_due(struct history *h);
/* Continue a finished import with the files that it has omitted. No file of the source may be
 * busy, because a new ledger would attribute its lines to the import. */
void history_retry(struct history *h);
/* Return the number of bytes to store. Unless `exact` is set, a compressed file counts with
 * its size on disk. */
int64_t history_unstored(struct history *h, bool exact);

/* Add the progress to the metadata of a new ledger, which already has the source's
 * position. The current file, if any, becomes the source of the ledger's entries. */
enum bk_status history_describe(struct history *h, struct bk_ledger_meta *next);
/* Remove the records that the log's last ledger, `previous`, repeats from the ledger before
 * it. `previous` may be NULL. This blocks, and fails only if it is cancelled or the metadata
 * store is unreachable. */
enum bk_status history_prune(struct bk_runtime *runtime, const char *log,
    const struct bk_ledger_meta *previous);
/* Return true, once, if the import has ended and no ledger records that yet. */
bool history_take_record_request(struct history *h);
/* Return whether a position with this key was written by history_describe(). */
bool history_is_key(const char *key);

#endif
