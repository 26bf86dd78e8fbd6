/* proxy.h - one connection, as inetd hands it over, for a hub that runs. */
#ifndef HUB_PASS_H
#define HUB_PASS_H

#include "hub-relay/core/options.h"

/* Connect descriptor 0 with a hub, o->hub's or one of the cluster, until either
 * end is over. Returns the exit status. */
int pass(const struct options *o);

#endif
