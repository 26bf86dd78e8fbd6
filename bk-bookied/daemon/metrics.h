/* metrics.h - the bookie's metrics, for GET /metrics and SIGUSR1. */
#ifndef BOOKIE_METRICS_H
#define BOOKIE_METRICS_H

#include "tool/report/metrics.h"

/* A bk_metrics_cb for a struct bookie. It adds nothing until the bookie
 * serves. */
void bookie_metrics(void *bookie, struct bk_metrics *m);

#endif
