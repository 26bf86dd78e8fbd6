/* discard.h - asks before an option discards waiting messages as a side effect. */
#ifndef SUB_DISCARD_H
#define SUB_DISCARD_H

#include "hub-sub/subscribe/session.h"

/* Ask a user at a terminal if the run would discard messages, and exit if the user
 * declines. Without a question, warn about those that --where discards. If the topics
 * cannot be examined in advance, set queries->filter to do so later.
 * `names` is the result of topic_list_load(). Return 0 if the run may
 * start, and otherwise the exit status. */
int discard_confirm(const struct options *o, const struct bk_buf *names,
    struct session_queries *queries);

#endif
