/* metrics.h - the hub's metrics, for GET /metrics and SIGUSR1. */
#ifndef HUB_METRICS_H
#define HUB_METRICS_H

#include "format/print/metrics.h"

/* Add the hub's metrics to `m`, or nothing if the hub has not started yet.
 * `relay` points to the daemon's struct relay. This function is a
 * bk_metrics_cb. */
void relay_metrics(void *relay, struct bk_metrics *m);

#endif
