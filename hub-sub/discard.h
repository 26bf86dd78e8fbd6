/* discard.h - asks before an option discards waiting messages as a side effect. */
#ifndef SUB_DISCARD_H
#define SUB_DISCARD_H

#include "hub-sub/subscribe/session.h"

/* If the run would discard messages, exit unless the user confirms. With -y, warn about
 * those that --where discards. If the topics cannot be examined in advance, set
 * queries->guard to do so later. Return 0, or the exit status of a failure. */
int discard_confirm(const struct options *o, const struct bk_buf *names,
    struct session_queries *queries);

#endif
