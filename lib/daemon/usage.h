/* usage.h - what the process itself uses, by the names every Prometheus client
 * gives these figures. */
#ifndef BK_USAGE_H
#define BK_USAGE_H

#include "tool/report/metrics.h"

/* Processor time, memory, descriptors, start. */
void bk_usage_metrics(struct bk_metrics *m);

#endif
