/* log_scan.h - reads the metadata of all named logs, several at a time. */
#ifndef LEDGER_LOG_SCAN_H
#define LEDGER_LOG_SCAN_H

#include "client/name/named_log.h"
#include "meta/store/node.h"

/* Receives the result of bk_named_log_reader_open() for the log at index `i`, and
 * returns whether the scan continues. It may block, and must not free `log`. */
typedef bool log_visit_fn(void *arg, size_t i, enum bk_status status,
    struct bk_named_log_reader *log);

/* Call fn for the children of `names` in order. */
void log_scan(struct bk_client *c, const struct bk_node *names,
    log_visit_fn *fn, void *arg);

#endif
