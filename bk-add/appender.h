/*
 * appender.h - passes the input to a sink (the log or ledger being written),
 * and reports the results to the input reader. With --wait, it reopens the log
 * after a failure.
 */
#ifndef ADD_APPENDER_H
#define ADD_APPENDER_H

#include "bk-add/follow.h"
#include "bk-add/waiting.h"

struct appender;

/* Start opening the log or ledger; the result goes to bk_ingest_opened().
 * `follow` is NULL without --resume and -F. Return NULL if out of memory. */
struct appender *appender_new(struct bk_session *s, const struct options *o,
    struct bk_ingest *feed, struct follow *follow, struct waiting *waiting);
void appender_free(struct appender *a);

/* The input reader calls these functions, through struct bk_ingest_ops, to add
 * one entry, add a batch, close the log, and stop early. */
int appender_add(struct appender *a, struct bk_bytes payload,
    int64_t *ledger_id, int64_t *entry_id);
void appender_extend(struct appender *a, struct bk_payloads *more);
void appender_close(struct appender *a, bk_done_cb *cb, void *arg);
void appender_stop(struct appender *a);

#endif
