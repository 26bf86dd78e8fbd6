/*
 * named_log.h - blocking operations on named logs.
 *
 * A named log is a name that refers to a chain, which holds the log's settings
 * and its sequence of ledgers. Functions that return enum bk_status do not
 * report errors, and return BK_ENONAME if the log does not exist.
 */
#ifndef LEDGER_NAMED_LOG_H
#define LEDGER_NAMED_LOG_H

#include "client/name/named_log.h"
#include "connect/runtime.h"

/* Read a named log's metadata (its chain) into *chain. */
enum bk_status named_log_chain(struct bk_runtime *s, const char *name,
    struct bk_chain *chain);

/* List the ledgers of a log, oldest first. The caller frees *ledgers. */
enum bk_status named_log_ledgers(struct bk_runtime *s, const char *name,
    struct bk_named_log_ledger **ledgers, size_t *n);

/* Like named_log_ledgers(), for a log that is open. */
enum bk_status named_log_list(struct bk_named_log_reader *r,
    struct bk_named_log_ledger **ledgers, size_t *n);
/* Like named_log_ledgers(), but return only the ids. The caller frees *ids. */
enum bk_status named_log_ledger_ids(struct bk_runtime *s, const char *name,
    int64_t **ids, size_t *n);

/* Return the state of a named log for display: "writing" or "ended". */
const char *named_log_state(const struct bk_chain *chain);

/* Return the record of an empty log with the same settings as `c`. */
struct bk_chain named_log_settings(const struct bk_chain *c);

/* Return whether a running process may hold the log's writer lock. */
bool named_log_has_writer(struct bk_runtime *s, const struct bk_chain *chain);

/* Describe the owner of a log's writer lock as "process 12 on HOST", followed
 * by ", gone" if it has exited or its session has ended. The text is "" if
 * there is no owner. */
#define LOCK_OWNER_TEXT (BK_LOCK_OWNER_TEXT + 8)
void named_log_lock_owner(struct bk_runtime *s, const struct bk_chain *chain,
    char out[LOCK_OWNER_TEXT]);

/* Report that another process holds the writer lock. Return EX_TEMPFAIL. */
int named_log_report_locked(const char *name, const char *lock_owner);

/* Check that a named log exists and has no running writer. Report a failure,
 * and return an exit status. */
int named_log_check_unlocked(struct bk_runtime *s, const char *name);
/* Like named_log_check_unlocked(), for a log whose metadata has been read. */
int named_log_check_chain_unlocked(struct bk_runtime *s, const char *name,
    const struct bk_chain *chain);

#endif
