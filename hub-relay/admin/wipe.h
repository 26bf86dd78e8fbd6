/* wipe.h - hub-relay --wipe: the end of a region, with all its topics. */
#ifndef HUB_WIPE_H
#define HUB_WIPE_H

#include "hub-relay/core/options.h"

/* Prints what goes, asks, deletes. The exit status. */
int wipe(const struct options *o);

#endif
