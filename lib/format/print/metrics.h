/*
 * metrics.h - renders a program's metrics in the Prometheus text format or as a
 * JSON object.
 *
 * The program supplies one callback that reports each metric with one call.
 * JSON uses a name such as "adds" unchanged. The text format adds a prefix and
 * the suffix for the metric's type: "bk_bookie_adds_total". The name of a size
 * ends in "bytes", and the name of a time in "seconds". The calls that report a
 * metric return no status; if one fails, bk_metrics_text() or bk_metrics_json()
 * returns the error.
 */
#ifndef BK_METRICS_H
#define BK_METRICS_H

#include "base/buf.h"
#include "base/hist.h"

#include <stdint.h>

struct bk_metrics;

/* The program's callback that reports each of its metrics with the functions
 * below. `m` is valid only during the call. */
typedef void bk_metrics_cb(void *arg, struct bk_metrics *m);

/* Append the metrics to `out` in the Prometheus text format, version 0.0.4.
 * Returns 0, or -1 when out of memory. */
int bk_metrics_text(bk_metrics_cb *list, void *arg, struct bk_buf *out);
/* Return the metrics as one line of JSON, which the caller frees, or NULL when
 * out of memory. */
char *bk_metrics_json(bk_metrics_cb *list, void *arg);

/* Set the name prefix, such as "bk_bookie", for the metrics that are reported
 * next. The string is not copied. */
void bk_metrics_prefix(struct bk_metrics *m, const char *prefix);

/* Report a counter, which only increases, or a gauge, which can also
 * decrease. */
void bk_metrics_counter(struct bk_metrics *m, const char *name,
    const char *help, uint64_t value);
void bk_metrics_gauge(struct bk_metrics *m, const char *name, const char *help,
    uint64_t value);
/* Report a counter of accumulated time. The name must end in "seconds". */
void bk_metrics_time_counter(struct bk_metrics *m, const char *name,
    const char *help, int64_t ns);
/* Report a histogram of durations that were recorded in nanoseconds. The name
 * must end in "seconds". */
void bk_metrics_histogram(struct bk_metrics *m, const char *name,
    const char *help, const struct bk_hist *times);
/* Report a string value. In the Prometheus text format it appears as the gauge
 * PREFIX_NAME_info{NAME="text"} with the value 1. */
void bk_metrics_info(struct bk_metrics *m, const char *name, const char *help,
    const char *text);

/* Report a gauge or counter with several labeled values. Declare the metric
 * with bk_metrics_labeled_gauge() or bk_metrics_labeled_counter(), then call
 * bk_metrics_sample() for each value. */
void bk_metrics_labeled_gauge(struct bk_metrics *m, const char *name,
    const char *help);
void bk_metrics_labeled_counter(struct bk_metrics *m, const char *name,
    const char *help);
void bk_metrics_sample(struct bk_metrics *m, const char *label,
    const char *which, uint64_t value);
/* Like bk_metrics_sample(), for a metric whose name ends in "seconds". */
void bk_metrics_time_sample(struct bk_metrics *m, const char *label,
    const char *which, int64_t ns);

#endif
