/* proxy.h - one connection, as inetd hands it over, for a hub that runs. */
#ifndef HUB_PROXY_H
#define HUB_PROXY_H

#include "hub-relay/core/options.h"

/* Connect descriptor 0 with a hub, o->hub's or one of the cluster, until either
 * end is over. Returns the exit status. */
int proxy_run(const struct options *o);

#endif
