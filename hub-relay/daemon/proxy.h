/* proxy.h - forwards one connection from inetd (nowait) to a running hub. */
#ifndef HUB_PROXY_H
#define HUB_PROXY_H

#include "hub-relay/core/options.h"

/* Forward descriptor 0 to o->hub, or to any hub of the cluster, until the
 * connection ends. Return the exit status. */
int proxy_run(const struct options *o);

#endif
