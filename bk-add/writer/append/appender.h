/*
 * appender.h - passes the input to the writer of the log or ledger, and reports
 * the results to the input reader. With --wait, it reopens the log after a
 * failure. appender_impl.h gives the order in which to read its parts.
 */
#ifndef ADD_APPENDER_H
#define ADD_APPENDER_H

#include "bk-add/writer/append/tracker.h"
#include "bk-add/writer/append/waiting.h"

struct appender;

/* Start opening the log or ledger; the result goes to bk_ingest_opened(). `tracker` is NULL
 * in bk-add; `input` is its argument. */
struct appender *appender_new(struct bk_runtime *s, const struct options *o,
    struct bk_ingest *feed, struct waiting *waiting,
    const struct tracker *tracker, void *input);
void appender_free(struct appender *a);
/* Return the status of the latest failure, or BK_OK. */
enum bk_status appender_status(const struct appender *a);
/* The callback `failed` of the runtime, for the appender `arg`. The appender gives up if the
 * store is embedded, because its bookies then exit too, or if the cluster was replaced. */
void appender_store_failed(void *arg, enum bk_status status);
/* Make the appender `arg` start a new ledger if the log is open, so that its tracker
 * can record a position. All entries must be stored. */
void appender_roll(void *arg);
/* Like appender_roll(), but postpone the new ledger during an outage. */
void appender_roll_when_possible(struct appender *a);
/* Report that the input has no entry at present. Set `is_live` if its reader waits only for
 * new input, and not for an acknowledgement. The entries may then linger. */
void appender_pause(struct appender *a, bool is_live);

/* The input reader calls these functions, through struct bk_ingest_ops, to add
 * one entry, add a batch, close the log, and stop early. */
int appender_add(struct appender *a, const struct bk_split_entry *cut,
    int64_t *ledger_id, int64_t *entry_id);
void appender_extend(struct appender *a, struct bk_payloads *more);
size_t appender_extend_records(struct appender *a, struct bk_split_entry *cuts,
    size_t n);
void appender_close(struct appender *a, bk_done_cb *cb, void *arg);
void appender_stop(struct appender *a);

#endif
