/* rate_option.h - parses the argument of --rate. */
#ifndef SUB_RATE_OPTION_H
#define SUB_RATE_OPTION_H

#include "hub-sub/conf/options.h"

/* Set o->rate_count and o->rate_period. A usage error exits the program. */
void rate_option_parse(struct options *o, const char *text);

#endif
