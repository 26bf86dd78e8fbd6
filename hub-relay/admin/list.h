/* list.h - hub-relay --list: hubs, topics, and one topic. */
#ifndef HUB_LIST_H
#define HUB_LIST_H

#include "hub-relay/core/options.h"

/* Print what o->list names to standard output: a line each, fields separated by
 * tabs, with a header on a terminal; or a JSON object each. Returns the exit
 * status. */
int list(const struct options *o);

#endif
