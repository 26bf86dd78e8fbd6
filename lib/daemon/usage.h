/*
 * usage.h - the resource usage of the process, under the standard Prometheus
 * process_* metric names.
 */
#ifndef BK_USAGE_H
#define BK_USAGE_H

#include "tool/report/metrics.h"

/* Report CPU time, memory, open descriptors and the start time. */
void bk_usage_metrics(struct bk_metrics *m);

#endif
