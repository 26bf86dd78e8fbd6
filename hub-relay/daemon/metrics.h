/* metrics.h - the hub's metrics, for GET /metrics and SIGUSR1. */
#ifndef HUB_METRICS_H
#define HUB_METRICS_H

#include "tool/report/metrics.h"

/* Add all metrics of a struct relay to m, or none before the hub has started.
 * This is a bk_metrics_cb. */
void relay_metrics(void *relay, struct bk_metrics *m);

#endif
