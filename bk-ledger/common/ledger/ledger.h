/*
 * ledger.h - blocking operations on ledgers and their metadata.
 *
 * Functions that return enum bk_status leave it to the caller to report errors.
 */
#ifndef LEDGER_LEDGER_H
#define LEDGER_LEDGER_H

#include "connect/runtime.h"

/* List all ledger ids in ascending order. The caller frees *ids. */
enum bk_status ledger_list_all(struct bk_runtime *s, int64_t **ids, size_t *n);
/* Compare two ledger ids for qsort() or bsearch(). */
int ledger_id_compare(const void *a, const void *b);

/* Read a ledger's metadata and, unless version is NULL, the version of its
 * node. On success, the caller frees m with bk_ledger_meta_fini(). */
enum bk_status ledger_read(struct bk_runtime *s, int64_t ledger_id,
    struct bk_ledger_meta *m, int32_t *version);

/* Receives the metadata of one ledger, which is valid only during the call. */
typedef void ledger_visitor(void *arg, int64_t id,
    const struct bk_ledger_meta *m);

/* Read the metadata of many ledgers in batches, and call fn for each in order.
 * Skip deleted ledgers, report unreadable ones, and return an exit status. */
int ledger_read_each(struct bk_runtime *s, const int64_t *ids, size_t n,
    ledger_visitor *fn, void *arg);

#endif
