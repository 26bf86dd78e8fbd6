/*
 * check_all.h - every ledger checked, and those that are short of copies marked
 * for repair (metadata.md 7.3, the full check). Private to lib/client.
 */
#ifndef BK_CHECK_ALL_H
#define BK_CHECK_ALL_H

#include "client/core/client.h"

struct bk_check_all;
/* BK_OK: all were looked at. A ledger whose record cannot be read is passed
 * over. */
typedef void bk_check_all_cb(void *arg, enum bk_status status, size_t ledgers,
    size_t marked);

/* NULL when out of memory. now_ms: wall clock, for people. */
struct bk_check_all *bk_check_all(struct bk_client *c, int64_t now_ms,
    bk_check_all_cb *cb, void *arg);
/* No callback after. NULL is fine. */
void bk_check_all_abort(struct bk_check_all *k);

#endif
