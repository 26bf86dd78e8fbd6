/*
 * full_check.h - runs a replica check on every ledger, and marks the ledgers
 * that lack replicas as under-replicated. Unlike an audit, this finds entries
 * that are missing from running bookies.
 */
#ifndef LEDGER_FULL_CHECK_H
#define LEDGER_FULL_CHECK_H

#include "client/core/client.h"

struct full_check;
/* Called when the check ends. BK_OK means that all ledgers were visited; those
 * with unreadable metadata are skipped. */
typedef void full_check_cb(void *arg, enum bk_status status, size_t ledgers,
    size_t marked);

/* Start checking all ledgers. now_ms is the wall-clock time to record when a
 * ledger is marked as under-replicated. Return NULL if out of memory. */
struct full_check *full_check_start(struct bk_client *c, int64_t now_ms,
    full_check_cb *cb, void *arg);
/* Cancel the check without calling its callback. k may be NULL. */
void full_check_abort(struct full_check *k);

#endif
