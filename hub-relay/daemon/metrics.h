/* metrics.h - the hub's metrics, for GET /metrics and SIGUSR1. */
#ifndef HUB_METRICS_H
#define HUB_METRICS_H

#include "tool/report/metrics.h"

/* Add the metrics of the struct relay `relay` to `m`. Add nothing if the hub
 * has not started yet. This function is a bk_metrics_cb. */
void relay_metrics(void *relay, struct bk_metrics *m);

#endif
