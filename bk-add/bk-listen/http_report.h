/* http_report.h - warns about HTTP requests, and counts those that fail. Only one thread may
 * report at a time, but any thread may read the counts. */
#ifndef ADD_HTTP_REPORT_H
#define ADD_HTTP_REPORT_H

#include "daemon/http/http_server.h"
#include "format/print/metrics.h"

/* Warn, unless the same warning was recent. `text` must be a constant. */
void http_warn(const char *peer, const char *text);
/* Count a request that is refused with `code`, and warn. `reason` must be a constant. */
void http_report_refusal(const char *peer, int code, const char *reason);
/* This is the callback failed() of struct bk_http_config. */
void http_report_failure(const char *peer, int code, enum bk_http_failure why);
void http_put_metrics(struct bk_metrics *m);

#endif
