/*
 * full_check.h - runs a replica check on every ledger, and marks the ledgers
 * that lack replicas as under-replicated. Unlike an audit, this finds entries
 * that are missing from running bookies.
 */
#ifndef LEDGER_FULL_CHECK_H
#define LEDGER_FULL_CHECK_H

#include "bk-ledger/repair/service/audit.h"

/* Check all ledgers, blocking. Of the options, only now_ms and `outages` apply.
 * BK_OK means that all ledgers were visited; those with unreadable metadata are
 * skipped. */
enum bk_status full_check_run(struct bk_client *c,
    const struct audit_options *options, struct audit_result *result);

#endif
