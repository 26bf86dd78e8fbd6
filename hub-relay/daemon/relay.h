/* relay.h - the hub daemon's entry points. */
#ifndef HUB_RELAY_H
#define HUB_RELAY_H

#include "hub-relay/core/options.h"

/* Run the hub until it shuts down. Return the exit status. */
int relay_run(struct options *o, const struct bk_inherited *in);
/* Check the configuration without starting the hub (--test). Return the exit
 * status. */
int relay_test(const struct options *o);

#endif
