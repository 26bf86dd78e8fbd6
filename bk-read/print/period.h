/* period.h - prints the period that the options select. */
#ifndef READ_PERIOD_H
#define READ_PERIOD_H

#include "bk-read/conf/options.h"

/* Does the work of --print-period, and returns an exit status. */
int period_print(const struct options *o);

#endif
