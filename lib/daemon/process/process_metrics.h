/*
 * process_metrics.h - the resource usage of the process, under the standard
 * Prometheus process_* metric names.
 */
#ifndef BK_PROCESS_METRICS_H
#define BK_PROCESS_METRICS_H

#include "format/print/metrics.h"

/* Report CPU time, memory, open descriptors and the start time. */
void bk_process_metrics(struct bk_metrics *m);

#endif
