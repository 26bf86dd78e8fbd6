/* discard.h - asks before an option discards waiting messages as a side effect. */
#ifndef SUB_DISCARD_H
#define SUB_DISCARD_H

#include "hub-sub/conf/options.h"

/* Ask a user at a terminal if the run would discard messages, and exit if the user
 * declines. `names` is the result of topic_list_load(). Return 0 if the run may
 * start, and otherwise the exit status. */
int discard_confirm(const struct options *o, const struct bk_buf *names);

#endif
