/* wipe.h - hub-relay --wipe, which deletes a region with all of its topics. */
#ifndef HUB_WIPE_H
#define HUB_WIPE_H

#include "hub-relay/core/options.h"

/* Ask for confirmation, delete the region and print its name. Return the exit
 * status. */
int wipe(const struct options *o);

#endif
