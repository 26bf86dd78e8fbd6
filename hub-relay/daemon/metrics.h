/* metrics.h - the hub in figures: GET /metrics, SIGUSR1. */
#ifndef HUB_METRICS_H
#define HUB_METRICS_H

#include "tool/report/metrics.h"

/* All of a struct relay that serves; nothing before. A bk_metrics_cb. */
void relay_metrics(void *relay, struct bk_metrics *m);

#endif
