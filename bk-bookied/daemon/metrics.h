/* metrics.h - the bookie's metrics, for GET /metrics and SIGUSR1. */
#ifndef BOOKIE_METRICS_H
#define BOOKIE_METRICS_H

#include "format/print/metrics.h"

/* Add the metrics of `bookie`, a struct bookie, to `m`. Nothing is added before
 * the bookie serves requests. This is a bk_metrics_cb. */
void bookie_metrics(void *bookie, struct bk_metrics *m);

#endif
