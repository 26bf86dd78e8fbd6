/* ignored.h - warns about options that the selected mode of hub-relay does not use. */
#ifndef HUB_IGNORED_H
#define HUB_IGNORED_H

#include "hub-relay/core/options.h"

/* `forwards` is true if inetd has started the program in nowait mode. */
void ignored_warn(const struct options *o, bool forwards);

#endif
