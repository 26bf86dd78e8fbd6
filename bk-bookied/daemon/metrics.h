/* metrics.h - the bookie in figures: GET /metrics, SIGUSR1. */
#ifndef BOOKIE_METRICS_H
#define BOOKIE_METRICS_H

#include "tool/report/metrics.h"

/* All of a struct bookie that serves; nothing before. A bk_metrics_cb. */
void bookie_metrics(void *bookie, struct bk_metrics *m);

#endif
