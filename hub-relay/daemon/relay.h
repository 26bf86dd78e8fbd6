/* relay.h - the hub as a whole: starting, serving, ending. */
#ifndef HUB_RELAY_H
#define HUB_RELAY_H

#include "hub-relay/core/options.h"

/* Serve until told to end. Returns the exit status. */
int relay_run(struct options *o, const struct bk_inherited *in);
/* Whether the configuration makes sense; the exit status. */
int relay_test(const struct options *o);

#endif
