/*
 * metrics.h - what a program measures: one list, told in two forms, Prometheus'
 * text format and one object of JSON.
 *
 * A list is a function that tells each figure with one call. The name "adds" is
 * "adds" in JSON; for Prometheus it gets a prefix, and the end its kind demands:
 * "bk_bookie_adds_total". Names end in their unit, which is a base unit: bytes or
 * seconds. A call that fails shows at the end, in the result of the whole.
 */
#ifndef BK_METRICS_H
#define BK_METRICS_H

#include "base/buf.h"
#include "base/hist.h"

#include <stdint.h>

struct bk_metrics;

/* Tells all figures there are to m, which dies with the call. */
typedef void bk_metrics_cb(void *arg, struct bk_metrics *m);

/* Append them to out, in version 0.0.4 of the format; 0, or -1 when out of
 * memory. */
int bk_metrics_text(bk_metrics_cb *list, void *arg, struct bk_buf *out);
/* One line, to be freed; NULL when out of memory. */
char *bk_metrics_json(bk_metrics_cb *list, void *arg);

/* From now on names begin with this one; it lives as long as m. */
void bk_metrics_prefix(struct bk_metrics *m, const char *prefix);

/* What only grows, and what may fall. */
void bk_metrics_count(struct bk_metrics *m, const char *name, const char *help,
    uint64_t value);
void bk_metrics_gauge(struct bk_metrics *m, const char *name, const char *help,
    uint64_t value);
/* Time spent in all; the name ends in "seconds". */
void bk_metrics_spent(struct bk_metrics *m, const char *name, const char *help,
    int64_t ns);
/* A histogram of nanoseconds; the name ends in "seconds". */
void bk_metrics_times(struct bk_metrics *m, const char *name, const char *help,
    const struct bk_hist *times);
/* Text: a gauge NAME_info that is 1, with the text as its label NAME. */
void bk_metrics_info(struct bk_metrics *m, const char *name, const char *help,
    const char *text);

/* A gauge, or what only grows, of each of several things: first its name, then a
 * value for each, told apart by a label. */
void bk_metrics_each(struct bk_metrics *m, const char *name, const char *help);
void bk_metrics_each_count(struct bk_metrics *m, const char *name,
    const char *help);
void bk_metrics_of(struct bk_metrics *m, const char *label, const char *which,
    uint64_t value);

#endif
