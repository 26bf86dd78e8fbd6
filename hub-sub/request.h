/* request.h - subscribes to, queries or unsubscribes from one topic. */
#ifndef SUB_REQUEST_H
#define SUB_REQUEST_H

#include "hub-sub/run.h"

/* Send the topic's first request to a hub. This module then calls
 * start_responded() when the first response arrives, and topic_end() when it has
 * finished with the topic. */
void request_begin(struct topic *t);

#endif
