/* ignored.h - warns about options that have no effect in combination with others. */
#ifndef SUB_IGNORED_H
#define SUB_IGNORED_H

#include "hub-sub/conf/options.h"

void ignored_warn(const struct options *o);

#endif
